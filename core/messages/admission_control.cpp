#include "core/messages/admission_control.hpp"

#include <algorithm>
#include <cmath>

namespace crema {

void admission_control::on_started(std::int64_t now_us) noexcept {
  if (!first_started_us_) first_started_us_ = now_us;
}

void admission_control::on_finished(std::int64_t now_us, std::int64_t took_us) noexcept {
  constexpr double weight_max = 64;
  const auto faded = has_estimate(now_us) ? static_cast<double>(now_us - *last_finished_us_) / static_cast<double>(2 * interval_us_) : 1;
  const auto error_us = static_cast<double>(took_us) - mean_us_;
  weight_ = std::min(weight_ * (1 - faded) + 1, weight_max);
  deviation_us_ = faded == 1 ? 0 : deviation_us_ + (std::abs(error_us) - deviation_us_) / weight_;
  mean_us_ += error_us / weight_;
  last_finished_us_ = now_us;
  first_started_us_.reset();
}

void admission_control::on_idle() noexcept {
  first_started_us_.reset();
  overloaded_since_us_.reset();
  limit_ = std::min(queued_max_, 2 * limit_);
}

void admission_control::on_rejected(std::int64_t now_us, std::size_t queued) noexcept {
  if (!overloaded_since_us_) overloaded_since_us_ = now_us;
  if (now_us - *overloaded_since_us_ < interval_us_) return;
  overloaded_since_us_ = now_us;
  limit_ = std::max<std::size_t>(1, std::min(limit_, queued) / 2);
}

std::int64_t admission_control::recent_mean_us(std::int64_t now_us) const noexcept {
  return last_finished_us_ && now_us - *last_finished_us_ < interval_us_ ? static_cast<std::int64_t>(mean_us_) : 0;
}

std::int64_t admission_control::needed_us(std::int64_t now_us) const noexcept {
  return has_estimate(now_us) ? static_cast<std::int64_t>(mean_us_ + std::min(2 * deviation_us_, mean_us_ / 2)) : 0;
}

// A slot runs one piece of work at a time. While all slots are busy, the gap between two slots becoming free is (mean service time /
// slots). One queued entry can start after each gap. On average, half of the current gap has already passed, so 0.5 is added to the number
// of gaps that fit into `wait_us`. The result is at least 1, because a slot may be about to become free.
std::size_t admission_control::room_within(std::int64_t now_us, std::int64_t wait_us, std::size_t slots) const noexcept {
  if (wait_us <= 0) return 0;
  const auto service_us = has_estimate(now_us) ? std::max(1.0, mean_us_) : 1;
  const auto gaps = static_cast<double>(wait_us) * static_cast<double>(slots) / service_us;
  return static_cast<std::size_t>(std::min(std::max(1.0, gaps + 0.5), static_cast<double>(queued_max_)));
}

// Until some work has finished, the service time is unknown, so the wait cannot be predicted. If the first piece of work is already taking
// long, the queue is limited to one entry for each slot.
std::size_t admission_control::room_for_new_work(std::int64_t now_us, std::int64_t wait_us, std::size_t slots) const noexcept {
  const bool is_unknown_and_slow = !has_estimate(now_us) && first_started_us_ && now_us - *first_started_us_ > interval_us_ / 20;
  return std::min(room_within(now_us, wait_us, slots), is_unknown_and_slow ? slots : limit_);
}

}  // namespace crema
