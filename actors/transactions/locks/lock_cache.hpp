#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "actors/transactions/locks/aggregate_lock.hpp"
#include "core/base/process/mutex.hpp"

namespace crema::actors {

/// Keeps the locks of a shard's recently used aggregates alive. A lock has its aggregate's state and number, so the next command
/// needs no read from the store. A full cache replaces a lock by the clock algorithm. Thread-safe.
class lock_cache {
 public:
  /// Adds the lock, or marks it as used again. `capacity` may be 0.
  void keep(const lock_ptr& lock, std::size_t capacity);
  /// Calls `matches` under the cache's mutex.
  void drop_if(const std::function<bool(const aggregate_lock&)>& matches);
  /// Call it periodically. It frees the cache if keep() has not been called for `idle_ms`.
  void drop_if_idle(std::int64_t now_ms, std::int64_t idle_ms);

 private:
  mutex mutex_;
  std::vector<lock_ptr> locks_ GUARDED_BY(mutex_);
  std::size_t hand_ GUARDED_BY(mutex_) = 0;  // the next candidate for replacement
  std::atomic<bool> was_used_{false};        // since the last call of drop_if_idle()
  std::atomic<std::int64_t> used_ms_{0};
};

}  // namespace crema::actors
