#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>

#include "actors/runtime/clock.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// How old records are, counted in time that a node has worked on the journal, and not by the wall clock: one that is set wrong makes
/// nothing old before its time.
///
/// Where the journal stood is noted now and then, with the time worked so far. A record is younger than the last note before it.
/// Thread-safe.
class record_ages {
 public:
  /// Goes on from what an earlier run has noted. `range`: ages up to this are told apart, to a hundredth of it.
  record_ages(const clock& time, const storage::snapshot& now, std::chrono::milliseconds range);

  /// Not less than the record's age. What is older than every note has the longest there is.
  std::chrono::milliseconds at_most(std::uint64_t sequence) const;
  /// Whether what was recorded then is older than `range`: by the wall clock, and in time that nodes have worked, too.
  bool has_expired(timestamp at, std::uint64_t sequence) const {
    return time_.wall().ms - at.ms > range_.count() && at_most(sequence) > range_;
  }
  /// Notes where the journal stands, where that is due: what is to be stored under storage::record_ages_key().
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
  mutable std::mutex mutex_;
  std::deque<place> places_;  // oldest first
};

}  // namespace crema::actors
