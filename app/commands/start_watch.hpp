#pragma once

#include <condition_variable>
#include <cstddef>
#include <optional>
#include <stdexcept>
#include <string>

#include "core/base/process/mutex.hpp"

namespace crema::commands {

/// Lets the thread that starts a standalone node wait until the actors of all shards have started on their own threads. A standalone node
/// has no peer that could take over a shard, so if the actors of a shard fail to start, the node's start must fail. Thread-safe.
class start_watch {
 public:
  /// If `shards` is 0, wait() returns at once.
  explicit start_watch(std::size_t shards) : starting_(shards), has_started_(shards == 0) {}

  /// Records that the actors of one more shard have started.
  void note_start() {
    const lock_guard lock(mutex_);
    if (starting_ > 0 && --starting_ == 0 && !failure_) has_started_ = true;
    changed_.notify_all();
  }
  /// Records a failure during the start, and returns true; wait() throws the first such failure. Returns false if the node has already
  /// started, in which case the caller must handle the failure.
  bool note_failure(const std::string& why) {
    const lock_guard lock(mutex_);
    if (has_started_) return false;
    if (!failure_) failure_ = why;
    changed_.notify_all();
    return true;
  }
  /// Blocks until all shards have started. Throws std::runtime_error if a shard has failed.
  void wait() {
    unique_lock lock(mutex_);
    changed_.wait(lock, [this]() REQUIRES(mutex_) { return has_started_ || failure_; });
    if (failure_) throw std::runtime_error(*failure_);
  }

 private:
  mutex mutex_;
  std::condition_variable changed_;
  std::size_t starting_ GUARDED_BY(mutex_);
  bool has_started_ GUARDED_BY(mutex_);
  std::optional<std::string> failure_ GUARDED_BY(mutex_);
};

}  // namespace crema::commands
