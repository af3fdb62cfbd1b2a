// A queue of actions that are scheduled in virtual time. The simulated external services use it for latencies, timeouts and webhooks.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace crema::sim {

class action_queue {
 public:
  using entry = std::pair<std::int64_t, std::uint64_t>;  ///< an action's due time in milliseconds, and a serial number that breaks ties

  explicit action_queue(std::function<std::int64_t()> clock_ms) : clock_ms_(std::move(clock_ms)) {}

  /// The current time. While an action runs, this is the time at which that action was due. The clock may have skipped several days at
  /// once, and the actions of those days must still see time advance in order.
  std::int64_t now_ms() const { return running_at_ms_ ? *running_at_ms_ : clock_ms_(); }

  entry after(std::chrono::milliseconds delay, std::function<void()> action) {
    return actions_.emplace(entry{now_ms() + delay.count(), ++serial_}, std::move(action)).first->first;
  }
  void cancel(const entry& e) { actions_.erase(e); }

  void run_due() {
    while (!actions_.empty() && actions_.begin()->first.first <= clock_ms_()) {
      const auto next = actions_.extract(actions_.begin());
      running_at_ms_ = next.key().first;
      next.mapped()();
      running_at_ms_.reset();
    }
  }
  /// The time until the next action is due, or nullopt if the queue is empty.
  std::optional<std::chrono::milliseconds> until_next() const {
    if (actions_.empty()) return std::nullopt;
    return std::chrono::milliseconds(actions_.begin()->first.first - now_ms());
  }

 private:
  const std::function<std::int64_t()> clock_ms_;
  std::map<entry, std::function<void()>> actions_;
  std::uint64_t serial_ = 0;
  std::optional<std::int64_t> running_at_ms_;
};

}  // namespace crema::sim
