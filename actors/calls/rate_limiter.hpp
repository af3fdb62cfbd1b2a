// Limits the rate of requests to an external service, with the generic cell rate algorithm. Requests are spaced evenly, but may burst by a
// tenth of a second's worth. The caller passes in the time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>

namespace crema::actors {

class rate_limiter {
 public:
  /// `per_second` is the total rate, which is divided equally among `sharers` limiters. If `per_second` is 0, there is no limit.
  rate_limiter(std::uint32_t per_second, std::uint32_t sharers)
      : interval_us_(per_second == 0 ? 0 : (1'000'000LL * sharers + per_second - 1) / per_second) {}

  /// Returns how long the next request has to wait, or 0 if it may be sent now.
  std::int64_t wait_us(std::int64_t now_us) const noexcept { return std::max<std::int64_t>(0, next_us_ - burst_us - now_us); }
  /// Returns how many requests the rate allows within `time_us`.
  std::size_t requests_within(std::int64_t time_us) const noexcept {
    return interval_us_ == 0 ? std::numeric_limits<std::size_t>::max() : static_cast<std::size_t>(time_us / interval_us_);
  }
  void take(std::int64_t now_us) noexcept { next_us_ = std::max(next_us_, now_us) + interval_us_; }

 private:
  static constexpr std::int64_t burst_us = 100'000;
  std::int64_t interval_us_;
  std::int64_t next_us_ = 0;
};

}  // namespace crema::actors
