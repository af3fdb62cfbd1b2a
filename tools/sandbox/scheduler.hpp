// The sandbox's clock, and the actions that wait for it. It never reads the real time itself.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>

#include <crema/time.hpp>

namespace crema::sim {

class scheduler {
 public:
  using action = std::function<void()>;

  timestamp now() const { return {now_ms_}; }
  std::size_t pending() const { return tasks_.size(); }

  /// A task counts as pending, and settle() runs it early.
  void add_task(std::int64_t delay_ms, action a) { tasks_.emplace(now_ms_ + delay_ms, std::move(a)); }
  /// A timer runs only at its time.
  void add_timer(std::int64_t delay_ms, action a) { timers_.emplace(now_ms_ + delay_ms, std::move(a)); }

  void settle() {
    while (!tasks_.empty()) tasks_.extract(tasks_.begin()).mapped()();
  }

  /// Each action sees the time at which it was due, so the result does not depend on the size of the steps.
  void advance(std::int64_t by_ms) {
    const auto end_ms = now_ms_ + by_ms;
    while (true) {
      auto& queue = timers_.empty() || (!tasks_.empty() && tasks_.begin()->first <= timers_.begin()->first) ? tasks_ : timers_;
      if (queue.empty() || queue.begin()->first > end_ms) break;
      now_ms_ = queue.begin()->first;
      queue.extract(queue.begin()).mapped()();
    }
    now_ms_ = end_ms;
  }

 private:
  std::int64_t now_ms_ = 0;
  std::multimap<std::int64_t, action> tasks_, timers_;
};

}  // namespace crema::sim
