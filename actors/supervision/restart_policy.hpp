#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "actors/execution/clock.hpp"
#include "actors/settings.hpp"
#include "core/base/process/backoff.hpp"

namespace crema::actors {

/// Restart intensity and backoff. Pure: time and jitter are passed in.
class restart_policy {
 public:
  restart_policy(std::uint32_t intensity, milliseconds period, milliseconds backoff_min, milliseconds backoff_max)
      : intensity_(intensity), period_ms_(period.count()), backoff_min_(backoff_min), backoff_max_(backoff_max) {}
  explicit restart_policy(const runtime_settings& s)
      : restart_policy(s.restart_intensity, s.restart_period, s.backoff_min, s.backoff_max) {}

  /// Returns the delay before restarting a failed child. It doubles with each failure in the period, with jitter from `random`. Returns
  /// nullopt if the intensity is exceeded and the failure must be escalated.
  std::optional<milliseconds> on_failure(std::int64_t now_ms, std::uint64_t random) {
    while (!failures_.empty() && now_ms - failures_.front() >= period_ms_) failures_.pop_front();
    failures_.push_back(now_ms);
    if (failures_.size() > intensity_) return std::nullopt;
    return process::backoff(static_cast<std::uint32_t>(failures_.size()), backoff_min_, backoff_max_, random);
  }

  /// The times of the failures in the period, as of the last count.
  const std::deque<std::int64_t>& times_ms() const noexcept { return failures_; }

 private:
  std::uint32_t intensity_;
  std::int64_t period_ms_;
  milliseconds backoff_min_, backoff_max_;
  std::deque<std::int64_t> failures_;
};

}  // namespace crema::actors
