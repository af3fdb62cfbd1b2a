// Selects the seeds with which a randomized test runs.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <utility>

namespace crema::testing {

/// Returns the first and the last seed to run, by default 1 and `by_default`. The environment variable CREMA_SEEDS overrides the range:
/// "1-5000" runs many seeds, and "7" repeats a single seed.
inline std::pair<std::uint64_t, std::uint64_t> seeds(std::uint64_t by_default) {
  const char* given = std::getenv("CREMA_SEEDS");  // NOLINT(concurrency-mt-unsafe): one thread
  if (given == nullptr) return {1, by_default};
  char* end = nullptr;
  const auto from = std::strtoull(given, &end, 10);
  return {from, *end == '-' ? std::strtoull(end + 1, nullptr, 10) : from};
}

}  // namespace crema::testing
