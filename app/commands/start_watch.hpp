#pragma once

#include <condition_variable>
#include <cstddef>
#include <optional>
#include <stdexcept>
#include <string>

#include "core/base/process/mutex.hpp"

namespace crema::commands {

/// Lets the thread that starts a standalone node wait for the actors of all shards. They start on other threads, but no other node could
/// take over, so a failure to start them is a failure of the node's start. Thread-safe.
class start_watch {
 public:
  /// With 0 shards, nothing is awaited.
  explicit start_watch(std::size_t shards) : starting_(shards), has_started_(shards == 0) {}

  /// The actors of one more shard have started.
  void note_start() {
    const lock_guard lock(mutex_);
    if (starting_ > 0 && --starting_ == 0 && !failure_) has_started_ = true;
    changed_.notify_all();
  }
  /// Returns false if the node has started. Otherwise wait() reports the first failure.
  bool note_failure(const std::string& why) {
    const lock_guard lock(mutex_);
    if (has_started_) return false;
    if (!failure_) failure_ = why;
    changed_.notify_all();
    return true;
  }
  /// Throws std::runtime_error if a shard has failed.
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
