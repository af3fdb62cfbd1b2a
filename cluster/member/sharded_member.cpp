#include "cluster/member/sharded_member.hpp"

#include <algorithm>
#include <future>
#include <stdexcept>
#include <string>
#include <utility>

#include "base/telemetry/log.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/maintenance/shard_set.hpp"

namespace crema::cluster {

namespace {

// Together, a node's replicas have the flush size and log preallocation of a standalone node.
storage::node_store_options share_of_replica(storage::node_store_options store, const node_settings& c) {
  const auto is_another = [&c](const std::string& address) {
    return address != c.peer_connections.listen && address != c.peer_connections.advertise;
  };
  const auto nodes = std::max<std::uint64_t>(1 + static_cast<std::uint64_t>(std::ranges::count_if(c.join, is_another)), c.replicas);
  const auto here = c.replicas == 0 ? c.shards : (std::uint64_t{c.shards} * c.replicas + nodes - 1) / nodes;
  for (auto* const bytes : {&store.log.flush_bytes, &store.log.log.segment_bytes}) *bytes = share_of(*bytes, here);
  return store;
}

}  // namespace

sharded_member::sharded_member(const member_dependencies& p)
    : env_(p.env),
      lock_((storage::make_private_directories(p.directory), p.directory)),
      levelling_(env_->make_loop(blocking::no, [this] { return step_levelling(); })),
      joining_(env_->make_loop(blocking::yes, [this] { return step_joining(); })) {
  const auto& system = *p.node.system;
  const auto shards = p.cluster.shards;
  const auto name = p.cluster.name + " with " + std::to_string(shards) + " shards";  // a node with another number is refused
  const auto peer_connections = std::make_shared<shared_transport>(transport_factory_of(p, name), shards);
  shard_map_ =
      std::make_unique<storage::shard_map>([this](shard_id s) -> const storage::store& { return shards_[s].reader(); }, shards, system);
  shard_router::parts facade;
  const auto now = p.node.time->wall();
  const auto of_node = shard_member::parts::of_node(p, {});
  for (shard_id shard = 0; shard < shards; ++shard) {
    auto of_shard = of_node;
    of_shard.whole = this;
    of_shard.connect = std::bind_front(&shared_transport::open, peer_connections, shard);
    of_shard.started_at = now;
    of_shard.cluster.name = name;
    of_shard.directory = p.directory / storage::name_of_shard(shard);
    of_shard.runtime.place = {shard, shards};
    of_shard.store = share_of_replica(p.store, p.cluster);
    of_shard.store.log.new_log_id = env_->random();
    of_shard.node.metrics = &metrics_.emplace_back(*p.node.metrics, telemetry::labels{{"shard", std::to_string(shard)}});
    of_shard.node.name = p.cluster.node;
    of_shard.node.send_to_shard = [this](const actors::message_batch& b) { shards_[b.to].bring(b); };
    of_shard.node.shard_map = shard_map_.get();
    if (p.make_copy) of_shard.node.copy = p.make_copy({shard, shards});
    of_shard.start_actors = [this, &system, start = p.start_actors](std::shared_ptr<storage::store> state, auto parts,
                                                                    const auto& settings) {
      if (!shard_map_->has_loaded())
        load_shard_map(storage::shard_map::list_old(*state->read(), system));  // or an actor would wait for other shards
      return start(std::move(state), std::move(parts), settings);
    };
    of_shard.on_receipt = [this](const actors::batch_receipt& r) {
      if (const auto node = r.from < shards_.size() ? shards_[r.from].leading().here : nullptr) node->receive_receipt(r);
    };
    facade.shards.push_back(&shards_.emplace_back(std::move(of_shard)).facade());
  }
  facade.rows_max = p.runtime.sort_rows_max;
  facade.seed = env_->random();
  facade.shard_map = shard_map_.get();
  facade.await_cut = [this](auto go) { await_cut(std::move(go)); };
  facade.loads_shard_map = p.cluster.replicas != 0;
  facade.complete_backup = std::bind_front(&sharded_member::complete_backup, this, p.store);
  facade.has_joined = [this] { return has_joined_.load(); };
  facade_ = std::make_unique<shard_router>(std::move(facade));
}

std::vector<feed_source*> sharded_member::feeds() {
  std::vector<feed_source*> all;
  for (auto& s : shards_) all.push_back(s.feeds().front());
  return all;
}

void sharded_member::start() {
  for (auto& s : shards_) s.start();
  for (auto& s : shards_) subscriptions_.push_back(s.facade().subscribe([this] { level_soon(); }));
  joining_->wake();
}

void sharded_member::stop() {
  backups_cancelled_ = true;
  levelling_->stop();
  subscriptions_.clear();
  for (shard_id shard = 0; shard < shards_.size(); ++shard) host(shard).leave();
  for (auto& s : shards_) s.stop();
  joining_->stop();  // it may have waited for a shard
}

void sharded_member::cancel_backups() {
  backups_cancelled_ = true;
  for (auto& s : shards_) s.cancel_backups();
}

void sharded_member::reload_certificates() {
  for (auto& s : shards_) s.reload_certificates();
}

void sharded_member::await_cut(read_handler go) {
  facade_->await_linearizable([this, go = std::move(go)](std::optional<rejection> why) {
    if (why) return go(std::move(why));
    std::unique_lock lock(mutex_);
    cuts_.push_back({backup_cut(env_->now()), go});
    lock.unlock();
    level_soon();
  });
}

// On the task of the copy that ended last, so it may wait.
std::optional<rejection> sharded_member::complete_backup(const storage::node_store_options& store, const std::string& directory) try {
  storage::write_tails(directory, store, std::bind_front(&sharded_member::read_when_reached, this));
  storage::write_manifest(directory, store);
  return std::nullopt;
} catch (const query_rejected& e) { return e.why(); } catch (const storage::storage_error& e) {
  return e.code() == storage::storage_errc::outdated ? rejection::stopped(e.what()) : rejection::invalid("directory", e.what());
} catch (const std::exception& e) { return rejection::invalid("directory", e.what()); }

// Levelling brings it there. It counts tries, because time stands still for a node that a simulation kills.
std::unique_ptr<storage::snapshot> sharded_member::read_when_reached(shard_id shard, std::uint64_t end) {
  constexpr std::chrono::milliseconds again_after{20};
  std::promise<void> unfulfilled;
  const auto never = unfulfilled.get_future().share();
  for (auto tries = backup_cut::time_limit / again_after; !backups_cancelled_; --tries) {
    if (auto now = shards_.at(shard).reader().read(); tries == 0 || storage::next_sequence(*now) >= end) return now;
    level_soon();
    env_->wait(never, again_after);
  }
  throw query_rejected(rejection::stopped("The backup was stopped, because the node is stopping; try again."));
}

void sharded_member::level_soon() {
  constexpr std::chrono::milliseconds delay{20};  // the delay of an event while other shards are idle
  std::unique_lock lock(mutex_);
  if (levels_at_ != event_loop::when_woken) return;
  levels_at_ = env_->now() + delay;
  lock.unlock();
  levelling_->wake();
}

// Advances idle shards, so that they do not hold back the events of others. Backups wait for this, too.
instant sharded_member::step_levelling() {
  const auto now = env_->now();
  std::unique_lock lock(mutex_);
  if (now < levels_at_) return levels_at_;
  levels_at_ = event_loop::when_woken;
  auto cuts = std::exchange(cuts_, {});
  lock.unlock();
  std::vector<std::uint64_t> offsets;
  try {
    for (auto& s : shards_) offsets.push_back(s.facade().next_offset());
  } catch (const storage::storage_error& e) {  // the shard's host reports it, and stops the node or rebuilds the replica
    for (const auto& c : cuts) c.go(rejection::stopped(e.what()));
    return event_loop::when_woken;
  }
  for (auto& s : shards_)
    if (const auto node = s.leading().here) node->skip_to(std::ranges::max(offsets));
  for (auto& c : cuts) switch (c.cut.step(offsets, now)) {
      case backup_cut::state::reached: c.go(std::nullopt); break;
      case backup_cut::state::timed_out:
        c.go(rejection::stopped("A shard has no leader, so the backup cannot be consistent across shards; try again."));
        break;
      case backup_cut::state::waiting:
        lock.lock();
        cuts_.push_back(std::move(c));
        lock.unlock();
        level_soon();
    }
  return event_loop::when_woken;
}

// After a start, the node is not ready before it does its part in every shard: a rolling restart relies on that. Only a shard that stays
// without a leader is not waited for.
instant sharded_member::step_joining() {
  constexpr std::chrono::milliseconds again_after{50}, election_max{3000};
  std::vector<shard_id> serving;
  bool is_missed = false;
  for (shard_id shard = 0; shard < shards_.size(); ++shard) {
    if (shards_[shard].facade().ready()) serving.push_back(shard);
    if (!host(shard).knows_leader()) continue;
    is_missed = is_missed || !host(shard).takes_requests();
    try {
      // Also where this node has every shard: a leader with another setting may take one away.
      if (!shard_map_->has_loaded()) load_shard_map(shards_[shard].reader().old_numbers());
    } catch (const query_rejected&) {  // its leader is lost, as the status says
    } catch (const std::exception& e) {
      telemetry::log(telemetry::level::error, "a shard's old numbers cannot be read", {{"what", e.what()}});
    }
  }
  const auto now = env_->now();
  if (!serving.empty() && !serves_since_) serves_since_ = now;
  has_joined_ =
      shard_map_->has_loaded() && (serving.size() == shards_.size() || (!is_missed && now - serves_since_.value_or(now) >= election_max));
  return has_joined_ ? event_loop::when_woken : now + again_after;
}

void sharded_member::load_shard_map(const std::string& listed) {
  const std::lock_guard lock(mutex_);
  if (!shard_map_->has_loaded()) shard_map_->learn(listed);
}

}  // namespace crema::cluster
