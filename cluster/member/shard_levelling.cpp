#include "cluster/member/shard_levelling.hpp"

#include <algorithm>
#include <utility>

namespace crema::cluster {

shard_levelling::shard_levelling(std::shared_ptr<environment> env)
    : env_(std::move(env)), loop_(env_->make_loop(loop_kind::replica, [this] { return step(); })) {}

shard_router::parts shard_levelling::router_parts() {
  shard_router::parts router;
  for (const auto& s : shards_) router.shards.push_back(&s.facade);
  router.seed = env_->random();
  router.await_cut = std::bind_front(&shard_levelling::await_cut, this);
  return router;
}

void shard_levelling::start() {
  for (const auto& s : shards_) subscriptions_.push_back(s.facade.subscribe([this] { level_soon(); }));
}

void shard_levelling::stop() {
  loop_->stop();
  subscriptions_.clear();
}

void shard_levelling::await_cut(cut_handler go) {
  std::unique_lock lock(mutex_);
  cuts_.push_back({backup_cut(env_->now()), std::move(go)});
  lock.unlock();
  level_soon();
}

void shard_levelling::level_soon() {
  constexpr std::chrono::milliseconds delay{20};  // the delay of an event while other shards are idle
  std::unique_lock lock(mutex_);
  if (levels_at_ != event_loop::when_woken) return;
  levels_at_ = env_->now() + delay;
  lock.unlock();
  loop_->wake();
}

instant shard_levelling::step() {
  const auto now = env_->now();
  std::unique_lock lock(mutex_);
  if (now < levels_at_) return levels_at_;
  levels_at_ = event_loop::when_woken;
  auto cuts = std::exchange(cuts_, {});
  lock.unlock();
  std::vector<std::uint64_t> offsets;
  try {
    for (auto& s : shards_) offsets.push_back(s.facade.next_offset());
  } catch (const storage::storage_error& e) {  // the shard's host reports it, and stops the node or rebuilds the replica
    for (const auto& c : cuts) c.go(rejection::stopped(e.what()));
    return event_loop::when_woken;
  }
  for (auto& s : shards_)
    if (const auto node = s.actors()) node->skip_to(std::ranges::max(offsets));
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

}  // namespace crema::cluster
