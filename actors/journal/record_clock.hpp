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
  /// `last`: of the journal's last record.
  record_clock(const clock& time, std::chrono::milliseconds jump_min, timestamp last)
      : time_(time), jump_min_(jump_min), last_ms_(last.ms) {}

  /// The timestamp for a new record. It does not go back for small clock adjustments or skew between nodes. If the last record is further
  /// ahead than that, its clock was wrong, and its time is ignored.
  timestamp now() noexcept {
    const auto wall = time_.wall().ms;
    auto last = last_ms_.load(std::memory_order_relaxed);
    do {
      if (last >= wall && last - wall <= jump_min_.count()) return {last};
    } while (!last_ms_.compare_exchange_weak(last, wall, std::memory_order_relaxed));
    return {wall};
  }
  timestamp last() const noexcept { return {last_ms_.load(std::memory_order_relaxed)}; }
  /// A record of this moment, for the caller to fill.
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
