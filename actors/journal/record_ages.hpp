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

/// Measures the age of records in node running time instead of wall clock time, so that a wrong clock expires nothing early.
///
/// The journal's position is sampled periodically, with the running time so far. A record is younger than the last sample before it.
/// Thread-safe.
class record_ages {
 public:
  /// Resumes from the stored samples. Ages up to `range` have a resolution of 1 % of it.
  record_ages(const clock& time, const storage::snapshot& now, std::chrono::milliseconds range);

  /// An upper bound of the record's age. A record older than every sample gets the maximum.
  std::chrono::milliseconds at_most(std::uint64_t sequence) const;
  /// Whether the record is older than `range`, both by the wall clock and in running time.
  bool has_expired(timestamp at, std::uint64_t sequence) const {
    return time_.wall().ms - at.ms > range_.count() && at_most(sequence) > range_;
  }
  /// Takes a sample if one is due, and returns the value to store under storage::record_ages_key().
  std::optional<std::string> note(std::uint64_t next_sequence);

 private:
  struct place {
    std::uint64_t next_sequence = 0;
    std::int64_t worked_ms = 0;
  };
  std::int64_t worked_ms() const noexcept { return worked_before_ms_ + time_.steady_ms() - began_ms_; }

  const clock& time_;
  const std::chrono::milliseconds range_;
  const std::int64_t spacing_ms_, began_ms_;  // began: by the steady clock
  std::int64_t worked_before_ms_ = 0;
  mutable mutex mutex_;
  std::deque<place> places_ GUARDED_BY(mutex_);  // oldest first
};

}  // namespace crema::actors
