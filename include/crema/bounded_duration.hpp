// The type in which Crema's functions take a duration.
#pragma once

#include <chrono>
#include <type_traits>

namespace crema::detail {

/// A number of milliseconds that saturates at 200 years in each direction. Programs say "never" with the maximum of a duration type, and
/// std::chrono would overflow when it converts that value to milliseconds, or adds it to the time. The bound also fits into the nanoseconds
/// of the system's clocks.
class bounded_duration {
 public:
  static constexpr std::chrono::milliseconds longest = std::chrono::years(200);

  constexpr bounded_duration() = default;
  template <class Rep, class Period>
  requires std::is_convertible_v<std::chrono::duration<Rep, Period>, std::chrono::milliseconds>
  constexpr bounded_duration(std::chrono::duration<Rep, Period> given) noexcept {  // NOLINT(google-explicit-constructor)
    const std::chrono::duration<double, std::milli> approximate = given;
    if (approximate > longest)
      ms_ = longest;
    else if (approximate < -longest)
      ms_ = -longest;
    else
      ms_ = given;
  }

  constexpr std::chrono::milliseconds ms() const noexcept { return ms_; }

 private:
  std::chrono::milliseconds ms_{0};
};

}  // namespace crema::detail
