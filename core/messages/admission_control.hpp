// Decides how long a queue may be (docs/adr/0115). Work that could not finish in time is refused when it arrives, not after it has waited.
//
// Two rules bound the queue. The first predicts the wait from recent service times, whose weight fades within two intervals. So a burst may
// use all the time that its callers have. The second follows CoDel (RFC 8289): a queue that never empties only adds delay. So the limit
// halves for each interval in which work is refused and no slot is idle, and doubles whenever a slot is idle. It settles at the shortest
// queue that keeps all slots busy.
//
// Pure: time is passed in, in microseconds of a steady clock. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

namespace crema {

class admission_control {
 public:
  static constexpr std::size_t no_limit = std::numeric_limits<std::uint32_t>::max();

  /// `interval_us`: how long overload must last before the queue shrinks. Use the longest time that work may wait.
  explicit admission_control(std::int64_t interval_us, std::size_t queued_max = no_limit)
      : interval_us_(interval_us), queued_max_(queued_max), limit_(queued_max) {}

  /// Work has taken a slot. Optional: it limits the queue while there is no estimate.
  void on_started(std::int64_t now_us) noexcept;
  /// Work has held a slot for `took_us`. Time in the queue is not included.
  void on_finished(std::int64_t now_us, std::int64_t took_us) noexcept;
  /// A slot became free, and nothing was waiting for it.
  void on_idle() noexcept;
  /// Work was refused for lack of room, while `queued` others waited.
  void on_refused(std::int64_t now_us, std::size_t queued) noexcept;

  /// The mean service time, or 0 if no work has finished within the last interval.
  std::int64_t recent_mean_us(std::int64_t now_us) const noexcept;
  /// The time that work should have left when it starts: the mean plus twice the mean deviation, as in RFC 6298. It is at most half as
  /// much again as the mean, since a few slow calls must not turn away the many quick ones. 0 without an estimate.
  std::int64_t needed_us(std::int64_t now_us) const noexcept;
  /// How many may wait for `slots` busy slots, so that the last one starts within `wait_us`. At most `queued_max`.
  std::size_t room_within(std::int64_t now_us, std::int64_t wait_us, std::size_t slots) const noexcept;
  /// Like room_within(), for work that has not begun: it is less under lasting overload.
  std::size_t room_for_new_work(std::int64_t now_us, std::int64_t wait_us, std::size_t slots) const noexcept;

 private:
  bool has_estimate(std::int64_t now_us) const noexcept { return last_finished_us_ && now_us - *last_finished_us_ < 2 * interval_us_; }

  const std::int64_t interval_us_;
  const std::size_t queued_max_;
  std::size_t limit_;
  double mean_us_ = 0, deviation_us_ = 0, weight_ = 0;  // `weight_`: of all samples together
  std::optional<std::int64_t> first_started_us_, last_finished_us_, overloaded_since_us_;
};

}  // namespace crema
