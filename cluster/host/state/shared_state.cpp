#include "cluster/host/state/shared_state.hpp"

#include <utility>

#include "core/base/process/loop_pool.hpp"

namespace crema::cluster {

namespace {

// A base class, so that the lock is released after the snapshot.
struct held_lock {
  std::shared_lock<std::shared_mutex> lock;
};

struct held_snapshot final : held_lock, storage::wrapping_snapshot {
  held_snapshot(std::shared_lock<std::shared_mutex> held, std::shared_ptr<const storage::snapshot> of)
      : held_lock{std::move(held)}, wrapping_snapshot(std::move(of)) {}
};

}  // namespace

std::unique_ptr<storage::snapshot> shared_state::read() const {
  std::shared_lock lock(mutex_);
  auto now = now_().read();
  return std::make_unique<held_snapshot>(std::move(lock), std::move(now));
}

storage::pinned_snapshot shared_state::pin() const {
  const std::shared_lock reading(mutex_);
  const lock_guard lock(pins_mutex_);
  const auto place = pins_.emplace(pins_.end(), now_().read());
  std::shared_ptr<void> remover(nullptr, [this, place](void*) {
    const lock_guard removing(pins_mutex_);
    pins_.erase(place);
  });
  return [this, place, remover = std::move(remover)]() -> std::unique_ptr<storage::snapshot> {
    std::shared_lock held(mutex_);
    if (!*place)
      throw storage::storage_error(storage::storage_errc::expired,
                                   "This read has lost its snapshot, because the node has replaced its copy of the data; try again.");
    return std::make_unique<held_snapshot>(std::move(held), *place);
  };
}

std::unique_lock<std::shared_mutex> shared_state::replacing() {
  replaced_.request_stop();
  process::loop_pool::before_blocking();
  std::unique_lock alone(mutex_);
  replaced_ = {};
  const lock_guard lock(pins_mutex_);
  for (auto& pinned : pins_) pinned.reset();
  return alone;
}

}  // namespace crema::cluster
