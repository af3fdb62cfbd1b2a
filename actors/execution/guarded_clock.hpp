#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <limits>

#include "actors/execution/clock.hpp"

namespace crema::actors {

/// A wall clock that is protected against jumps of the machine's clock, for example at boot or after a time server error.
///
/// Small adjustments are followed immediately. A jump is followed only after it has persisted for some time. Until then, this clock
/// advances with the steady clock, so a single wrong reading affects no timestamp. Thread-safe; a reading costs two clock reads and an
/// atomic load.
class guarded_clock final : public clock {
 public:
  /// A change of more than `jump_min` counts as a jump. A jump is followed once it has persisted for the time `settle`.
  guarded_clock(const clock& machine, std::chrono::milliseconds jump_min, std::chrono::milliseconds settle);

  timestamp wall() const noexcept override;
  std::int64_t steady_us() const noexcept override { return machine_.steady_us(); }
  std::int64_t jumped_ms() const noexcept override { return jumped_ms_.load(std::memory_order_relaxed); }
  std::int64_t pending_jump_ms() const noexcept override { return snapshot().system_clock_offset_ms; }

  struct state {
    /// How far the machine's clock is ahead of this clock, because of a jump that is not followed yet.
    std::int64_t system_clock_offset_ms = 0;
    std::int64_t jumps = 0;  ///< the number of jumps of the machine's clock that this clock has accepted
    std::int64_t last_jump_ms = 0;
    timestamp last_jump_at;  ///< when the last jump was accepted, according to the clock after that jump
  };
  state snapshot() const noexcept;

 private:
  static constexpr std::int64_t trusted = std::numeric_limits<std::int64_t>::min();

  const clock& machine_;
  const std::int64_t jump_min_ms_, settle_ms_;
  mutable std::atomic<std::int64_t> ahead_ms_;  // how far this clock is ahead of the steady clock
  // When a jump of the machine's clock that is not accepted yet was first seen, on the steady clock. The constant `trusted` means that
  // there is no such jump.
  mutable std::atomic<std::int64_t> jump_seen_at_ms_{trusted};
  mutable std::atomic<std::int64_t> jumped_ms_{0}, jumps_{0}, last_jump_ms_{0}, last_jump_at_ms_{0};
};

}  // namespace crema::actors
