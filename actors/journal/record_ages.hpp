#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "actors/execution/clock.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// Measures the age of records in the node's accumulated uptime instead of wall clock time, so that a wrong clock cannot make an
/// idempotency key expire early.
///
/// The journal's position is sampled periodically, together with the uptime so far. A record is younger than the last sample that was taken
/// before it. Thread-safe.
class record_ages {
 public:
  /// Resumes from the stored samples. Ages up to `range` are measured with a resolution of 1 % of `range`.
  record_ages(const clock& time, const storage::snapshot& now, std::chrono::milliseconds range);

  /// Returns an upper bound of the age of the record with this sequence. For a record that is older than every sample, returns the maximum
  /// duration.
  std::chrono::milliseconds at_most(std::uint64_t sequence) const;
  /// Whether the record is older than `range`, both by the wall clock and in uptime.
  bool has_expired(timestamp at, std::uint64_t sequence) const {
    return time_.wall().ms - at.ms > range_.count() && at_most(sequence) > range_;
  }
  /// Takes a sample if one is due, and returns the value to store under storage::record_ages_key(). Returns nullopt if no sample is due.
  std::optional<std::string> note(std::uint64_t next_sequence);

 private:
  struct sample {
    std::uint64_t next_sequence = 0;
    std::int64_t uptime_ms = 0;
  };
  std::int64_t uptime_ms() const noexcept { return uptime_before_ms_ + time_.steady_ms() - began_ms_; }

  const clock& time_;
  const std::chrono::milliseconds range_;
  const std::int64_t spacing_ms_, began_ms_;  // the time between samples, and the steady clock's time at construction
  std::int64_t uptime_before_ms_ = 0;
  mutable mutex mutex_;
  std::deque<sample> samples_ GUARDED_BY(mutex_);  // oldest first
};

}  // namespace crema::actors
