#include "core/admission_control.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace crema {

void admission_control::on_started(std::int64_t now_us) noexcept {
  if (!first_started_us_) first_started_us_ = now_us;
}

void admission_control::on_finished(std::int64_t now_us, std::int64_t took_us) noexcept {
  if (!std::exchange(last_finished_us_, now_us)) mean_us_ = took_us;
  deviation_us_ += (std::abs(took_us - mean_us_) - deviation_us_) / 8;
  mean_us_ += (took_us - mean_us_) / 8;
}

void admission_control::on_idle() noexcept {
  overloaded_since_us_.reset();
  limit_ = std::min(queued_max_, 2 * limit_);
}

void admission_control::on_refused(std::int64_t now_us, std::size_t queued) noexcept {
  if (!overloaded_since_us_) overloaded_since_us_ = now_us;
  if (now_us - *overloaded_since_us_ < interval_us_) return;
  overloaded_since_us_ = now_us;
  limit_ = std::max<std::size_t>(1, std::min(limit_, queued) / 2);
}

std::int64_t admission_control::recent_mean_us(std::int64_t now_us) const noexcept {
  return last_finished_us_ && now_us - *last_finished_us_ < interval_us_ ? mean_us_ : 0;
}

// A slot becomes free every needed_us() / slots. On average, half of the current gap has already passed. The first in the
// queue may always try, because a slot may be about to become free.
std::size_t admission_control::room_within(std::int64_t wait_us, std::size_t slots) const noexcept {
  if (wait_us <= 0) return 0;
  const auto gaps = static_cast<double>(wait_us) * static_cast<double>(slots) / static_cast<double>(std::max<std::int64_t>(1, needed_us()));
  return static_cast<std::size_t>(std::min(std::max(1.0, gaps + 0.5), static_cast<double>(queued_max_)));
}

// Before the first service time, no wait can be predicted. Once that first work has proved slow, only one more round is queued.
std::size_t admission_control::room_for_new_work(std::int64_t now_us, std::int64_t wait_us, std::size_t slots) const noexcept {
  const bool is_unknown_and_slow = !last_finished_us_ && first_started_us_ && now_us - *first_started_us_ > interval_us_ / 20;
  return std::min(room_within(wait_us, slots), is_unknown_and_slow ? slots : limit_);
}

}  // namespace crema
