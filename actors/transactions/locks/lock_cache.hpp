#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "actors/transactions/locks/aggregate_lock.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::actors {

/// Keeps the locks of a shard's recently used aggregates in memory. A lock contains its aggregate's state and id, so the next command for
/// that aggregate needs no read from the store. When the cache is full, the clock (second chance) algorithm chooses the lock to replace.
/// Thread-safe.
class lock_cache {
 public:
  /// Adds the lock to the cache, or marks it as used again if it is already cached. With a `capacity` of 0, nothing is added.
  void keep(const lock_ptr& lock, std::size_t capacity);
  /// Removes the locks for which `matches` returns true. `matches` is called while the cache's mutex is held.
  void drop_if(const std::function<bool(const aggregate_lock&)>& matches);
  /// Empties the cache if keep() has not been called for `idle_ms`. Call this periodically.
  void drop_if_idle(std::int64_t now_ms, std::int64_t idle_ms);

 private:
  mutex mutex_;
  std::vector<lock_ptr> locks_ GUARDED_BY(mutex_);
  std::size_t hand_ GUARDED_BY(mutex_) = 0;  // the next candidate for replacement
  std::atomic<bool> was_used_{false};        // whether keep() was called since the last drop_if_idle()
  std::atomic<std::int64_t> used_ms_{0};
};

}  // namespace crema::actors
