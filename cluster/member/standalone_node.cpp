#include "cluster/member/standalone_node.hpp"

#include <algorithm>
#include <utility>

#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/logged/logged_store.hpp"

namespace crema::cluster {

namespace {

constexpr std::chrono::seconds shard_start_max{3};

// Shards that were closed need no log.
void discard_if_damaged_and_unneeded(storage::shared_log& log, const member_dependencies& p) try {
  (void)log.resume({}, 0);
} catch (const storage::storage_error& e) {
  if (e.code() != storage::storage_errc::corrupt) throw;
  for (shard_id shard = 0; shard < p.cluster.shards; ++shard) {
    const auto state = storage::open_state_store(p.directory / storage::name_of_shard(shard), p.store);
    if (const auto place = storage::read_state_position(*state->read()); !place || !place->closed) throw;
  }
  log.discard(log.directory());
}

}  // namespace

standalone_node::local_shard::local_shard(std::shared_ptr<storage::store> data, actors::shard_environment parts,
                                          const actors::runtime_settings& settings)
    : store(std::move(data)), node(parts, settings), feed(*parts.system, *store, [this] {
        return actors::stored_feed::leader{pointer_to_actors(), 1};
      }) {}

standalone_node::standalone_node(const member_dependencies& p) : env_(p.env) {
  const auto count = p.cluster.shards;
  auto options = p.store;
  {
    lock_.emplace(p.directory);
    options = share_of_shard(with_shared_parts(p.store, p.directory, *env_), count, count);
    log_ = options.log.node_log;
    discard_if_damaged_and_unneeded(*log_, p);
    shard_map_.emplace([this](shard_id shard) -> const storage::store& { return store(shard); }, count, *p.node.system);
    levelling_.emplace(env_);
    intents_.emplace([this] { return env_->now(); }, std::bind_front(&environment::make_loop, env_, loop_kind::replica));
  }
  for (shard_id shard = 0; shard < count; ++shard) {
    auto parts = p.node;
    auto runtime = share_of_shard(p.runtime, count);
    runtime.place = {shard, count};
    if (count > 1) {
      runtime.seed = env_->random();
      parts.metrics = &metrics_.emplace_back(*p.node.metrics, telemetry::labels{{"shard", std::to_string(shard)}});
      parts.send_to_shard = std::bind_front(&standalone_node::send, this);
      parts.shard_map = &*shard_map_;
    }
    if (p.make_copy) parts.copy = p.make_copy(runtime.place);
    if (!p.recent_commits.empty()) options.log.recent_commits = p.recent_commits.at(shard);
    auto data = p.wrap_store(storage::open_node_store(p.directory / storage::name_of_shard(shard), options), parts);
    parts.store = data.get();
    auto& added = shards_.emplace_back(std::move(data), std::move(parts), runtime);
    if (levelling_)
      levelling_->add(
          {added.node, std::bind_front(&actors::shard::subscribe, &added.node), [&added] { return added.pointer_to_actors(); }});
    if (intents_)
      intents_->add({added.node, [&added](const storage::open_query& wanted, bool, const open_entries_handler& done) {
                       done(open_entries_in(*added.store, wanted));
                     }});
  }
  if (!levelling_) return;
  shard_router::parts router{levelling_->facades(), p.runtime.sort_rows_max, env_->random(), &*shard_map_, &*levelling_};
  router.has_joined = [this] { return has_started(); };
  router.intents = &*intents_;
  router_.emplace(std::move(router));
}

// The only shard needs no router, which would cost each request a step.
system_facade& standalone_node::facade() noexcept { return router_ ? static_cast<system_facade&>(*router_) : shards_.front().node; }

std::vector<feed_source*> standalone_node::feeds() {
  std::vector<feed_source*> all;
  for (auto& s : shards_) all.push_back(&s.feed);
  return all;
}

void standalone_node::start() {
  if (log_) log_->purge_unclaimed();
  if (shard_map_) shard_map_->learn(storage::shard_map::list_old(*store(0).read(), facade().system()));
  for (auto& s : shards_) s.node.start();
  if (!levelling_) return;
  levelling_->start();
  starting_until_ = env_->now() + shard_start_max;
}

// A starting shard refuses requests, so readiness waits for all shards. The wait is limited, because a shard may never become ready.
bool standalone_node::has_started() const {
  return env_->now() >= starting_until_.load() || std::ranges::all_of(shards_, [](const auto& s) { return s.node.ready(); });
}

void standalone_node::stop() {
  if (levelling_) levelling_->stop();
  if (intents_) intents_->stop();
  for (auto& s : shards_) s.node.stop();
}

void standalone_node::cancel_backups() {
  for (auto& s : shards_) s.node.cancel_backups();
}

// What a shard misses before its start is sent again.
void standalone_node::send(const actors::message_batch& messages) {
  const auto acknowledge = [this](const actors::batch_receipt& r) {
    if (auto& sender = shards_[r.from].node; sender.runs()) sender.receive_receipt(r);
  };
  if (auto& receiver = shards_[messages.to].node; receiver.runs()) receiver.receive_batch(messages, acknowledge);
}

}  // namespace crema::cluster
