#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>

#include "actors/execution/clock.hpp"
#include "storage/layout/record.hpp"

namespace crema::actors {

/// Assigns timestamps to a node's records. Thread-safe.
class record_clock {
 public:
  /// `last` is the timestamp of the journal's last record. A difference of more than `jump_min` counts as a jump of the clock.
  record_clock(const clock& time, std::chrono::milliseconds jump_min, timestamp last)
      : time_(time), jump_min_(jump_min), last_ms_(last.ms) {}

  /// Returns the timestamp for a new record. Timestamps do not go backwards after a small adjustment of the clock, or because of skew
  /// between nodes. But if the last record is more than `jump_min` ahead of the clock, that record came from a wrong clock, and its time is
  /// ignored.
  timestamp now() noexcept {
    const auto wall = time_.wall().ms;
    auto last = last_ms_.load(std::memory_order_relaxed);
    do {
      if (last >= wall && last - wall <= jump_min_.count()) return {last};
    } while (!last_ms_.compare_exchange_weak(last, wall, std::memory_order_relaxed));
    return {wall};
  }
  timestamp last() const noexcept { return {last_ms_.load(std::memory_order_relaxed)}; }
  /// Creates an empty record about `subject` with the current timestamp, for the caller to fill in.
  std::shared_ptr<storage::journal_record> new_record(storage::address subject) {
    auto record = std::make_shared<storage::journal_record>();
    record->at = now();
    record->subject = std::move(subject);
    return record;
  }

 private:
  const clock& time_;
  const std::chrono::milliseconds jump_min_;
  std::atomic<std::int64_t> last_ms_;
};

}  // namespace crema::actors
