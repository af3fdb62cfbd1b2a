#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "actors/execution/clock.hpp"
#include "actors/settings.hpp"
#include "core/base/process/backoff.hpp"

namespace crema::actors {

/// Decides whether and when a supervisor restarts a failed child. As in OTP, the intensity is the number of failures that are tolerated
/// within one period. The class reads no clock and no random source: the caller passes in both values.
class restart_policy {
 public:
  restart_policy(std::uint32_t intensity, milliseconds period, milliseconds backoff_min, milliseconds backoff_max)
      : intensity_(intensity), period_ms_(period.count()), backoff_min_(backoff_min), backoff_max_(backoff_max) {}
  explicit restart_policy(const runtime_settings& s)
      : restart_policy(s.restart_intensity, s.restart_period, s.backoff_min, s.backoff_max) {}

  /// Returns the delay before a failed child is restarted. The delay doubles with each failure in the period, and `random` adds jitter.
  /// Returns nullopt if there were more failures than the intensity allows, in which case the supervisor must escalate.
  std::optional<milliseconds> on_failure(std::int64_t now_ms, std::uint64_t random) {
    while (!failures_.empty() && now_ms - failures_.front() >= period_ms_) failures_.pop_front();
    failures_.push_back(now_ms);
    if (failures_.size() > intensity_) return std::nullopt;
    return process::backoff(static_cast<std::uint32_t>(failures_.size()), backoff_min_, backoff_max_, random);
  }

  /// The times of the failures that were within the period when on_failure() was last called.
  const std::deque<std::int64_t>& times_ms() const noexcept { return failures_; }

 private:
  std::uint32_t intensity_;
  std::int64_t period_ms_;
  milliseconds backoff_min_, backoff_max_;
  std::deque<std::int64_t> failures_;
};

}  // namespace crema::actors
