// Lets all shards of a node share one counter for each injected fault. A fault with a `count` of 3 then fires three times on the node,
// however many shards the node has. Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>

#include "core/base/process/mutex.hpp"

namespace crema::actors {

class fault_counts {
 public:
  /// Returns the counter of the fault with this id. The counter exists for as long as any shard has the fault.
  std::shared_ptr<std::atomic<std::int64_t>> of(std::uint64_t id) {
    const lock_guard lock(mutex_);
    auto counter = counters_[id].lock();
    if (!counter) counters_[id] = counter = std::make_shared<std::atomic<std::int64_t>>(0);
    std::erase_if(counters_, [](const auto& entry) { return entry.second.expired(); });
    return counter;
  }

 private:
  mutex mutex_;
  std::map<std::uint64_t, std::weak_ptr<std::atomic<std::int64_t>>> counters_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
