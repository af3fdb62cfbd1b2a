// The actors' source of time and randomness. It is injected, so that a whole node can run in virtual time.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>

#include <crema/time.hpp>

namespace crema::actors {

class clock {
 public:
  virtual ~clock() = default;
  virtual timestamp wall() const noexcept = 0;
  virtual std::int64_t steady_us() const noexcept = 0;  ///< a monotonic time, of which only differences are meaningful
  std::int64_t steady_ms() const noexcept { return steady_us() / 1000; }
  /// The sum of all jumps of the wall clock since the start. When this value changes, times that were computed from wall() are outdated.
  virtual std::int64_t jumped_ms() const noexcept { return 0; }
  /// The size of a jump of the machine's clock that wall() does not follow yet, or 0 if there is no such jump.
  virtual std::int64_t pending_jump_ms() const noexcept { return 0; }
};

class system_clock final : public clock {
 public:
  timestamp wall() const noexcept override {
    return {std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count()};
  }
  std::int64_t steady_us() const noexcept override {
    return std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now().time_since_epoch()).count();
  }
};

/// Pseudo-random numbers that depend only on the seed and on the order of the calls (splitmix64 over a counter). Thread-safe.
class random_source {
 public:
  explicit random_source(std::uint64_t seed) : state_(seed) {}
  std::uint64_t next() noexcept {
    auto z = state_.fetch_add(0x9E3779B97F4A7C15ULL, std::memory_order_relaxed) + 0x9E3779B97F4A7C15ULL;
    z = (z ^ (z >> 30U)) * 0xBF58476D1CE4E5B9ULL;
    z = (z ^ (z >> 27U)) * 0x94D049BB133111EBULL;
    return z ^ (z >> 31U);
  }
  /// Returns a number from `low` to `high`, both inclusive.
  std::int64_t between(std::int64_t low, std::int64_t high) noexcept {
    return high <= low ? low : low + static_cast<std::int64_t>(next() % static_cast<std::uint64_t>(high - low + 1));
  }

 private:
  std::atomic<std::uint64_t> state_;
};

}  // namespace crema::actors
