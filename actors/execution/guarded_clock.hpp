#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <limits>

#include "actors/execution/clock.hpp"

namespace crema::actors {

/// A wall clock that is protected against jumps of the machine's clock, for example at boot or after a time server error.
///
/// Small adjustments are followed immediately. A jump is followed only once it has persisted; until then, time advances by the steady
/// clock, so one bad reading affects no timestamp. Thread-safe; a reading costs two clock reads and an atomic load.
class guarded_clock final : public clock {
 public:
  /// A difference of more than `jump_min` is a jump, and is followed after `settle`.
  guarded_clock(const clock& machine, std::chrono::milliseconds jump_min, std::chrono::milliseconds settle);

  timestamp wall() const noexcept override;
  std::int64_t steady_us() const noexcept override { return machine_.steady_us(); }
  std::int64_t jumped_ms() const noexcept override { return jumped_ms_.load(std::memory_order_relaxed); }
  std::int64_t pending_jump_ms() const noexcept override { return look().system_clock_offset_ms; }

  struct state {
    std::int64_t system_clock_offset_ms = 0;  ///< how far the machine's clock is ahead of this one: a jump that is not followed yet
    std::int64_t jumps = 0;                   ///< that were followed
    std::int64_t last_jump_ms = 0;
    timestamp last_jump_at;  ///< as it was after the jump
  };
  state look() const noexcept;

 private:
  static constexpr std::int64_t trusted = std::numeric_limits<std::int64_t>::min();

  const clock& machine_;
  const std::int64_t jump_min_ms_, settle_ms_;
  mutable std::atomic<std::int64_t> ahead_ms_;                   // of the steady clock
  mutable std::atomic<std::int64_t> doubted_since_ms_{trusted};  // by the steady clock
  mutable std::atomic<std::int64_t> jumped_ms_{0}, jumps_{0}, last_jump_ms_{0}, last_jump_at_ms_{0};
};

}  // namespace crema::actors
