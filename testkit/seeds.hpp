// How many seeds a random test runs under.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <utility>

namespace crema::testing {

/// 1 … `by_default`; CREMA_SEEDS overrides it: "1-5000", or "7" for one that failed.
inline std::pair<std::uint64_t, std::uint64_t> seeds(std::uint64_t by_default) {
  const char* given = std::getenv("CREMA_SEEDS");  // NOLINT(concurrency-mt-unsafe): one thread
  if (given == nullptr) return {1, by_default};
  char* end = nullptr;
  const auto from = std::strtoull(given, &end, 10);
  return {from, *end == '-' ? std::strtoull(end + 1, nullptr, 10) : from};
}

}  // namespace crema::testing
