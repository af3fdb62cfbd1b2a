// Decides how long a queue may become (ADR 115), so that work that could not finish in time is rejected when it arrives, and not
// after it has waited. The queue feeds a fixed number of slots, each of which runs one piece of work at a time.
//
// Two rules limit the queue:
// - The first rule predicts the wait from recent service times. In a burst, the queue may grow until the predicted wait reaches the time
//   that the callers allow. The weight of a measured service time fades within two intervals (`interval_us`).
// - The second rule follows CoDel (RFC 8289): a queue that never empties only adds delay. The limit halves for each interval in which work
//   is rejected and no slot is idle, and doubles whenever a slot is idle. It converges to the shortest queue that keeps all slots busy.
//
// The caller passes in the time, in microseconds of a steady clock. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

namespace crema {

class admission_control {
 public:
  static constexpr std::size_t no_limit = std::numeric_limits<std::uint32_t>::max();

  /// `interval_us` is how long an overload must last before the queue shrinks. Use the longest time that work may wait.
  explicit admission_control(std::int64_t interval_us, std::size_t queued_max = no_limit)
      : interval_us_(interval_us), queued_max_(queued_max), limit_(queued_max) {}

  /// Records that work has started in a slot. Calling this is optional: it limits the queue while there is no estimate of the service time
  /// yet.
  void on_started(std::int64_t now_us) noexcept;
  /// Records that work has finished after occupying a slot for `took_us`. That time does not include the wait in the queue.
  void on_finished(std::int64_t now_us, std::int64_t took_us) noexcept;
  /// Records that a slot became free while the queue was empty.
  void on_idle() noexcept;
  /// Records that work was rejected because the queue was full. `queued` is the length of the queue.
  void on_rejected(std::int64_t now_us, std::size_t queued) noexcept;

  /// The mean service time, or 0 if no work has finished within the last interval.
  std::int64_t recent_mean_us(std::int64_t now_us) const noexcept;
  /// How much time work should have left before its deadline when it starts: the mean service time plus twice the mean deviation, as in RFC
  /// 6298. The result is at most 1.5 times the mean, so that a few slow calls do not cause many fast calls to be rejected. Returns 0 if
  /// there is no estimate.
  std::int64_t needed_us(std::int64_t now_us) const noexcept;
  /// Returns how many entries may wait for `slots` busy slots, so that the last entry still starts within `wait_us`. The result is at most
  /// `queued_max`.
  std::size_t room_within(std::int64_t now_us, std::int64_t wait_us, std::size_t slots) const noexcept;
  /// Like room_within(), but for new work, as opposed to work that continues an accepted request. The result is lower during a lasting
  /// overload.
  std::size_t room_for_new_work(std::int64_t now_us, std::int64_t wait_us, std::size_t slots) const noexcept;

 private:
  bool has_estimate(std::int64_t now_us) const noexcept { return last_finished_us_ && now_us - *last_finished_us_ < 2 * interval_us_; }

  const std::int64_t interval_us_;
  const std::size_t queued_max_;
  std::size_t limit_;
  double mean_us_ = 0, deviation_us_ = 0, weight_ = 0;  // `weight_` is the total weight of all samples
  std::optional<std::int64_t> first_started_us_, last_finished_us_, overloaded_since_us_;
};

}  // namespace crema
