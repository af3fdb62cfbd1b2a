#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace crema::actors {

/// The requests through the system facade that have no response yet, and how many of them may run at once. Thread-safe.
///
/// Two-phase locking thrashes if too many transactions compete for the same aggregates (Thomasian, 1993): those that wait hold locks, for
/// which others wait in turn. So the limit falls with each sign of that, and rises slowly with each response, as TCP's congestion window
/// does. A mere queue at one popular aggregate is no such sign.
class request_counts {
 public:
  /// `running_max`: the limit while nothing thrashes.
  explicit request_counts(std::int64_t running_max) : credit_max_(running_max * responses_per_slot), credit_(credit_max_) {}

  std::atomic<std::int64_t> in_flight{0};
  std::atomic<std::int64_t> queued{0};  ///< of those in flight, the ones that have not begun

  std::int64_t running() const noexcept { return in_flight - queued; }
  std::int64_t running_max() const noexcept { return credit_.load(std::memory_order_relaxed) / responses_per_slot; }

  // A race between these may lose one of their changes, which the next ones make up for.
  void note_response() noexcept {
    --in_flight;
    if (const auto credit = credit_.load(std::memory_order_relaxed); credit < credit_max_)
      credit_.store(credit + 1, std::memory_order_relaxed);
  }
  /// A transaction has begun to wait for one that waits itself.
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
  std::atomic<std::int64_t> credit_;  // the limit, in responses
};

}  // namespace crema::actors
