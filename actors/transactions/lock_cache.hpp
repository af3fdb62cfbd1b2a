#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>

#include "core/base/process/mutex.hpp"
#include "kernel/aggregate_lock.hpp"

namespace crema::actors {

using kernel::aggregate_lock;
using kernel::lock_ptr;

/// Keeps the locks of a shard's recently used aggregates in memory. A lock contains its aggregate's state and id, so the next command for
/// that aggregate needs no read from the store. When the cache is full, the clock (second chance) algorithm chooses the locks to remove.
/// Thread-safe.
class lock_cache {
 public:
  /// An upper estimate of an entry's memory without its state: the lock, its key, its slot in the lock table, and the allocator's rounding.
  static constexpr std::size_t entry_bytes = 1024;

  /// Adds the lock to the cache, or marks it as used again if it is already cached. `bytes` is the entry's present size. Removes locks
  /// until the cache has at most `bytes_max`. A lock that is larger than that is not added.
  void keep(const lock_ptr& lock, std::size_t bytes, std::size_t bytes_max);
  /// Removes the locks for which `matches` returns true. `matches` is called while the cache's mutex is held.
  void drop_if(const std::function<bool(const aggregate_lock&)>& matches);
  /// Empties the cache if keep() has not been called for `idle_ms`. Call this periodically.
  void drop_if_idle(std::int64_t now_ms, std::int64_t idle_ms);

 private:
  void uncharge(aggregate_lock& lock) REQUIRES(mutex_);

  adaptive_mutex mutex_;
  std::deque<lock_ptr> locks_ GUARDED_BY(mutex_);  // the first lock is the next candidate for removal
  std::size_t bytes_ GUARDED_BY(mutex_) = 0;       // the sum of the locks' cached_bytes
  std::atomic<bool> was_used_{false};              // whether keep() was called since the last drop_if_idle()
  std::atomic<std::int64_t> used_ms_{0};
};

}  // namespace crema::actors
