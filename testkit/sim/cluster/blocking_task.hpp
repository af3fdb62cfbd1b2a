// A blocking task that runs like a coroutine. It has its own thread, as in a real node, but the task and its caller never run at the same
// time, so it is deterministic.
#pragma once

#include <caf/logger.hpp>
#include <condition_variable>
#include <functional>
#include <thread>
#include <utility>

#include "core/base/process/mutex.hpp"

namespace crema::sim {

class blocking_task {
 public:
  /// `work` must not throw. The work starts at the first call of resume().
  explicit blocking_task(std::function<void()> work) : work_(std::move(work)) {}
  /// The work must have finished.
  ~blocking_task() { thread_.join(); }
  blocking_task(const blocking_task&) = delete;
  blocking_task& operator=(const blocking_task&) = delete;

  /// Runs the work until it waits or finishes.
  void resume() {
    give(turn::work);
    if (!thread_.joinable())
      thread_ = std::thread([this] {
        work_();
        give(turn::over);
      });
    await_end_of(turn::work);
  }
  bool is_over() const noexcept {
    const lock_guard lock(mutex_);
    return turn_ == turn::over;
  }

  /// Called by the work. Suspends it until the next resume().
  void wait() {
    give(turn::caller);
    await_end_of(turn::caller);
  }

 private:
  enum class turn : std::uint8_t { caller, work, over };

  void give(turn next) {
    // A thread that has run an actor keeps a reference to the actor system's logger, and the system's destructor waits until that reference
    // is released (CAF 0.17.6).
    caf::logger::set_current_actor_system(nullptr);
    unique_lock lock(mutex_);
    turn_ = next;
    lock.unlock();
    changed_.notify_one();
  }
  void await_end_of(turn other) {
    unique_lock lock(mutex_);
    changed_.wait(lock, [&]() REQUIRES(mutex_) { return turn_ != other; });
  }

  const std::function<void()> work_;
  mutable mutex mutex_;
  std::condition_variable changed_;  // std::binary_semaphore yields before it sleeps, which is slow on a busy machine
  turn turn_ GUARDED_BY(mutex_) = turn::caller;
  std::thread thread_;
};

}  // namespace crema::sim
