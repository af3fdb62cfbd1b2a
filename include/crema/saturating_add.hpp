#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

namespace crema {

/// Stops at the limits of the type instead of wrapping around.
constexpr std::int64_t saturating_add(std::int64_t a, std::int64_t b) noexcept {
  using limits = std::numeric_limits<std::int64_t>;
  return b > 0 ? std::min(a, limits::max() - b) + b : std::max(a, limits::min() - b) + b;
}

}  // namespace crema
