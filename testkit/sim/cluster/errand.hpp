// Work that waits in its middle for what only its caller can bring about. It has a thread of its own, as it has in a real node, but of the
// two only one runs at a time: so it is as repeatable as all the rest.
#pragma once

#include <caf/logger.hpp>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

namespace crema::sim {

class errand {
 public:
  /// `work` throws nothing. Nothing of it happens before go_on().
  explicit errand(std::function<void()> work) : work_(std::move(work)) {}
  /// It is over.
  ~errand() { thread_.join(); }
  errand(const errand&) = delete;
  errand& operator=(const errand&) = delete;

  /// Returns when it waits or is over.
  void go_on() {
    give(turn::work);
    if (!thread_.joinable())
      thread_ = std::thread([this] {
        work_();
        give(turn::over);
      });
    await_end_of(turn::work);
  }
  bool is_over() const noexcept { return turn_ == turn::over; }

  /// By the work itself: until go_on().
  void wait() {
    give(turn::caller);
    await_end_of(turn::caller);
  }

 private:
  enum class turn : std::uint8_t { caller, work, over };

  void give(turn next) {
    // A thread that has run an actor holds its system's logger, and the end of that system waits for it (CAF 0.17.6).
    caf::logger::set_current_actor_system(nullptr);
    std::unique_lock lock(mutex_);
    turn_ = next;
    lock.unlock();
    changed_.notify_one();
  }
  void await_end_of(turn other) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return turn_ != other; });
  }

  const std::function<void()> work_;
  std::mutex mutex_;
  std::condition_variable changed_;  // std::binary_semaphore yields before it sleeps, which is slow on a busy machine
  turn turn_ = turn::caller;
  std::thread thread_;
};

}  // namespace crema::sim
