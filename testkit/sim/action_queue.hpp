// A queue of scheduled actions.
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
  using entry = std::pair<std::int64_t, std::uint64_t>;  ///< when it is due, and a serial number

  explicit action_queue(std::function<std::int64_t()> clock_ms) : clock_ms_(std::move(clock_ms)) {}

  /// While an action runs, the time at which it was due: the clock may have skipped days, and these still pass in order.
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
  /// nullopt: no action waits.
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
