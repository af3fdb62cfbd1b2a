#pragma once

#include <chrono>
#include <cmath>
#include <cstdint>
#include <string>

namespace crema {

/// Estimates the remaining time from the average speed so far, as text such as "about 12 s" or "about 3 min". Returns "unknown" if `done`
/// is 0.
inline std::string time_left(std::chrono::duration<double> elapsed, std::uint64_t done, std::uint64_t total) {
  if (done == 0) return "unknown";
  const double seconds = done < total ? elapsed.count() * static_cast<double>(total - done) / static_cast<double>(done) : 0;
  const bool is_long = seconds >= 120;
  return std::string("about ").append(std::to_string(std::llround(is_long ? seconds / 60 : seconds))).append(is_long ? " min" : " s");
}

}  // namespace crema
