#pragma once

#include <chrono>
#include <cstdint>

namespace crema::storage {

/// Whether two times are at least `interval` apart. It takes the absolute difference, because the clock may have been set back.
inline bool are_apart(std::uint64_t a_ms, std::uint64_t b_ms, std::chrono::milliseconds interval) {
  return std::chrono::abs(std::chrono::milliseconds(a_ms) - std::chrono::milliseconds(b_ms)) >= interval;
}

}  // namespace crema::storage
