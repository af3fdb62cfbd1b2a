#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace crema::process {

/// The delay before a retry: min · 2^(attempt − 1), capped at max, then reduced by a random jitter of up to half.
inline std::chrono::milliseconds backoff(std::uint32_t attempt, std::chrono::milliseconds min, std::chrono::milliseconds max,
                                         std::uint64_t random) {
  const auto doubled = min.count() << std::min<std::uint32_t>(attempt - 1, 20);
  const auto whole = std::max<std::int64_t>(1, std::min<std::int64_t>(max.count(), doubled));
  return std::chrono::milliseconds(whole - static_cast<std::int64_t>(random % static_cast<std::uint64_t>(whole / 2 + 1)));
}

}  // namespace crema::process
