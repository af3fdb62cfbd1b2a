#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace crema::actors {

/// Counts the client requests that have no response yet, and limits how many of them may run at once. Thread-safe.
///
/// Two-phase locking thrashes if too many transactions compete for the same aggregates (Thomasian, 1993): waiting transactions hold locks,
/// for which further transactions wait in turn. The limit therefore adapts, like TCP's congestion window. It falls at each deadlock, and
/// whenever a transaction begins to wait for a transaction that is itself waiting. It rises slowly with each response. A simple queue at
/// one popular aggregate does not lower the limit.
class request_counts {
 public:
  /// `running_max` is the most requests that may ever run at once. The actual limit falls below it while transactions contend for locks.
  explicit request_counts(std::int64_t running_max) : credit_max_(running_max * responses_per_slot), credit_(credit_max_) {}

  std::atomic<std::int64_t> in_flight{0};
  std::atomic<std::int64_t> queued{0};  ///< how many of the requests in flight have not started yet

  std::int64_t running() const noexcept { return in_flight - queued; }
  std::int64_t running_max() const noexcept { return credit_.load(std::memory_order_relaxed) / responses_per_slot; }

  // The following functions do not update the limit atomically. A race may lose one update, which is harmless, because later updates
  // correct the limit.
  void note_response() noexcept {
    --in_flight;
    if (const auto credit = credit_.load(std::memory_order_relaxed); credit < credit_max_)
      credit_.store(credit + 1, std::memory_order_relaxed);
  }
  /// Call this when a transaction begins to wait for another transaction that is itself waiting.
  void note_indirect_wait() noexcept { lower_by_one_in(128); }
  void note_deadlock() noexcept { lower_by_one_in(8); }

 private:
  void lower_by_one_in(std::int64_t parts) noexcept {
    const auto used = std::min(credit_.load(std::memory_order_relaxed), running() * responses_per_slot);
    credit_.store(std::min(credit_max_, std::max(running_min * responses_per_slot, used - used / parts)), std::memory_order_relaxed);
  }

  static constexpr std::int64_t responses_per_slot = 16;
  static constexpr std::int64_t running_min = 8;

  const std::int64_t credit_max_;
  std::atomic<std::int64_t> credit_;  // the limit on running requests, multiplied by responses_per_slot
};

}  // namespace crema::actors
