#include "app/commands/sharded_system.hpp"

#include <algorithm>
#include <iterator>
#include <stdexcept>

#include "actors/runtime/reference_data.hpp"
#include "base/process/random.hpp"
#include "base/telemetry/log.hpp"
#include "storage/directory/directory_contents.hpp"
#include "storage/directory/durable_file.hpp"

namespace crema::commands {

namespace {

using namespace std::chrono_literals;

constexpr auto spread_every = 2s;
constexpr auto cut_limit = 10s;
constexpr auto learn_again_after = 100ms;
constexpr auto keep_up_every = 20ms;  // an event is told so much later where other shards have nothing to tell

}  // namespace

sharded_system::sharded_system(clustered_system::parts p) : lock_((storage::make_private_directories(p.directory), p.directory)) {
  const auto& system = *p.node.system;
  const auto shards = p.cluster.shards;
  if (const auto why = system.why_not_in_shards(); !why.empty()) throw std::invalid_argument("cluster.shards: " + why);
  const auto name = p.cluster.name + " with " + std::to_string(shards) + " shards";  // who has another number of them is refused
  const cluster::link_owner owner{name, system.name, p.cluster.node, p.directory / "arriving"};
  links_ = std::make_shared<cluster::shared_links>(p.cluster.links, owner, shards);
  homes_ = std::make_unique<storage::homes>([this](shard_id s) -> const storage::store& { return shards_[s].reader(); }, shards,
                                            system.contexts.size());
  std::vector<front_door*> doors;
  for (shard_id shard = 0; shard < shards; ++shard) {
    auto of_shard = p;
    of_shard.cluster.name = name;
    of_shard.directory = p.directory / storage::name_of_shard(shard);
    of_shard.runtime.place = {shard, shards};
    of_shard.store.log.new_log_id = process::random_number();
    of_shard.node.metrics = &metrics_.emplace_back(*p.node.metrics, telemetry::labels{{"shard", std::to_string(shard)}});
    of_shard.node.read = [this](collection_ref from, std::uint64_t id, auto done) { door_->fetch(from, id, std::move(done)); };
    of_shard.node.read_references = [this, shard](auto done) { read_references(shard, std::move(done)); };
    of_shard.node.send_to_shard = [this](const actors::message_batch& b) { shards_[b.to].bring(b); };
    of_shard.node.homes = homes_.get();
    of_shard.node.copy = p.make_copy({shard, shards});
    of_shard.on_receipt = [this](const actors::batch_receipt& r) {
      if (r.from < shards_.size()) shards_[r.from].take_receipt(r);
    };
    of_shard.connect = [links = links_, shard](cluster::link_events events) { return links->open(shard, std::move(events)); };
    doors.push_back(&shards_.emplace_back(std::move(of_shard)).door());
  }
  door_ = std::make_unique<cluster::sharded_door>(
      std::move(doors), p.runtime.sort_rows_max, process::random_number(), homes_.get(), [this](auto go) { await_cut(std::move(go)); },
      [this](auto go) { outlast_leases(std::move(go)); }, p.cluster.replicas != 0);
}

void sharded_system::start() {
  for (auto& s : shards_) s.start();
  for (auto* const door : door_->shards())
    wakes_.push_back(door->subscribe([this] {
      {
        const std::lock_guard lock(mutex_);
        is_behind_ = true;
      }
      woken_.notify_one();
    }));
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  // Also where this node has every shard: a leader with another setting may take one away.
  learning_ = std::jthread([this](const std::stop_token& stop) { learn_homes(stop); });
}

void sharded_system::stop() {
  thread_ = {};
  wakes_.clear();
  learning_.request_stop();
  for (auto& s : shards_) s.stop();
  learning_ = {};
}

void sharded_system::cancel_backups() {
  for (auto& s : shards_) s.cancel_backups();
}

void sharded_system::reload_certificates() {
  for (auto& s : shards_) s.reload_certificates();
}

void sharded_system::run(const std::stop_token& stop) {
  auto spread_at = std::chrono::steady_clock::now() + spread_every;
  while (!stop.stop_requested()) {
    {
      std::unique_lock lock(mutex_);
      woken_.wait_until(lock, stop, spread_at, [this] { return is_behind_; });
      if (is_behind_) woken_.wait_for(lock, stop, keep_up_every, [] { return false; });
      is_behind_ = false;
    }
    keep_up();
    look_at_cuts();
    release_answers();
    if (std::chrono::steady_clock::now() < spread_at) continue;
    for (auto& s : shards_) s.spread_lead();
    spread_at = std::chrono::steady_clock::now() + spread_every;
  }
}

// A shard without events of its own lets those of the others through.
void sharded_system::keep_up() {
  std::uint64_t furthest = 0;
  for (const auto& s : shards_) furthest = std::max(furthest, s.next_offset());
  for (auto& s : shards_) s.skip_to(furthest);
}

// Once every shard here has come as far as the furthest is now, what lies before that is one moment of all.
void sharded_system::await_cut(std::function<void(std::optional<rejection>)> go) {
  door_->await_linearizable([this, go = std::move(go)](std::optional<rejection> why) {
    if (why) return go(std::move(why));
    std::uint64_t furthest = 0;
    for (const auto& s : shards_) furthest = std::max(furthest, s.next_offset());
    {
      const std::lock_guard lock(mutex_);
      cuts_.push_back({furthest, std::chrono::steady_clock::now() + cut_limit, go});
      is_behind_ = true;
    }
    woken_.notify_one();
  });
}

void sharded_system::look_at_cuts() {
  const auto now = std::chrono::steady_clock::now();
  const auto has_come = [this](const cut& c) {
    return std::all_of(shards_.begin(), shards_.end(), [&](const auto& s) { return s.next_offset() >= c.offset; });
  };
  std::vector<cut> over;
  {
    const std::lock_guard lock(mutex_);
    const auto open = std::partition(cuts_.begin(), cuts_.end(), [&](const cut& c) { return !has_come(c) && now < c.until; });
    over.assign(std::make_move_iterator(open), std::make_move_iterator(cuts_.end()));
    cuts_.erase(open, cuts_.end());
    is_behind_ = is_behind_ || !cuts_.empty();
  }
  for (const auto& c : over)
    c.go(now < c.until ? std::nullopt
                       : std::optional(rejection{
                             rejection_kind::stopped, "A shard has no leader, so no moment of all is known; ask again.", {}, 1000}));
}

void sharded_system::outlast_leases(std::function<void()> go) {
  constexpr auto longest = actors::reference_data::lease * 11 / 10;  // another node's clock may run slower
  {
    const std::lock_guard lock(mutex_);
    held_answers_.emplace_back(std::chrono::steady_clock::now() + longest, std::move(go));
    is_behind_ = true;
  }
  woken_.notify_one();
}

void sharded_system::release_answers() {
  std::vector<std::function<void()>> due;
  {
    const std::lock_guard lock(mutex_);
    for (; !held_answers_.empty() && held_answers_.front().first <= std::chrono::steady_clock::now(); held_answers_.pop_front())
      due.push_back(std::move(held_answers_.front().second));
    is_behind_ = is_behind_ || !held_answers_.empty();
  }
  for (const auto& go : due) go();
}

// Each try begins with another shard, as one that answers is enough where no number is old.
void sharded_system::learn_homes(const std::stop_token& stop) {
  for (shard_id first = 0; !stop.stop_requested(); first = (first + 1) % static_cast<shard_id>(shards_.size())) {
    try {
      return homes_->learn(first, [this](shard_id s) { return shards_[s].reader().old_numbers(); });
    } catch (const query_refused&) {  // no shard has a leader yet, as readiness and the status say
    } catch (const std::exception& e) {
      telemetry::log(telemetry::level::error, "a shard's old numbers cannot be read", {{"what", e.what()}});
    }
    std::mutex nothing;
    std::unique_lock lock(nothing);
    std::condition_variable_any().wait_for(lock, stop, learn_again_after, [] { return false; });
  }
}

void sharded_system::read_references(shard_id but, std::function<void(result<actors::reference_data::tables>)> done) {
  struct gathering {
    std::mutex mutex;
    std::size_t open = 0;
    result<actors::reference_data::tables> all{actors::reference_data::tables()};
  };
  const auto so_far = std::make_shared<gathering>();
  so_far->open = shards_.size() - 1;
  for (shard_id shard = 0; shard < shards_.size(); ++shard) {
    if (shard == but) continue;
    shards_[shard].reader().fetch_references([so_far, done](result<actors::reference_data::tables> part) {
      std::unique_lock lock(so_far->mutex);
      if (!part)
        so_far->all = std::move(part);
      else if (so_far->all)
        actors::reference_data::add(*so_far->all, *part);
      if (--so_far->open > 0) return;
      lock.unlock();
      done(std::move(so_far->all));
    });
  }
}

}  // namespace crema::commands
