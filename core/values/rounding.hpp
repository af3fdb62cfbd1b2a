// Rounding for the products of decimals and of money. Pure and thread-safe.
#pragma once

#include <cstdint>

#include <crema/decimal.hpp>

namespace crema {

__extension__ using int128 = __int128;

/// Rounds the number `below` + `millionths` / 1,000,000 to an integer. `millionths` is from 0 to 999,999, also for a negative number.
constexpr int128 rounded(int128 below, std::uint32_t millionths, rounding mode) noexcept {
  if (millionths == 0) return below;
  const auto above = below + 1;
  const auto away_from_zero = below < 0 ? below : above;
  const auto toward_zero = below < 0 ? above : below;
  const auto nearest_or = [&](int128 tie) {
    if (millionths == millionths_end / 2) return tie;
    return millionths < millionths_end / 2 ? below : above;
  };
  switch (mode) {
    case rounding::half_even: return nearest_or(below % 2 == 0 ? below : above);
    case rounding::half_up: return nearest_or(away_from_zero);
    case rounding::half_down: return nearest_or(toward_zero);
    case rounding::up: return away_from_zero;
    case rounding::down: return toward_zero;
    case rounding::ceiling: return above;
    case rounding::floor: break;
  }
  return below;
}

}  // namespace crema
