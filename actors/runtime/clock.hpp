// Time and randomness come in from here and nowhere else, so that a whole node can run in virtual time.
// With them, what is reckoned from them alone: the back-off, the guard against a clock that jumps, the ages of records.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <limits>
#include <mutex>
#include <optional>
#include <string>

#include <crema/record.hpp>

namespace crema::storage {
class snapshot;
}

namespace crema::actors {

class clock {
 public:
  virtual ~clock() = default;
  virtual timestamp wall() const noexcept = 0;
  virtual std::int64_t steady_us() const noexcept = 0;  ///< only differences mean something
  std::int64_t steady_ms() const noexcept { return steady_us() / 1000; }
  /// How far the wall clock has jumped since the start, all jumps added up: what is due at a time that was reckoned before has to move.
  virtual std::int64_t jumped_ms() const noexcept { return 0; }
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

/// Numbers that depend on the seed and the order of the calls only. Thread-safe (splitmix64 over a counter).
class random_source {
 public:
  explicit random_source(std::uint64_t seed) : state_(seed) {}
  std::uint64_t next() noexcept {
    auto z = state_.fetch_add(0x9E3779B97F4A7C15ULL, std::memory_order_relaxed) + 0x9E3779B97F4A7C15ULL;
    z = (z ^ (z >> 30U)) * 0xBF58476D1CE4E5B9ULL;
    z = (z ^ (z >> 27U)) * 0x94D049BB133111EBULL;
    return z ^ (z >> 31U);
  }
  /// In [low, high].
  std::int64_t between(std::int64_t low, std::int64_t high) noexcept {
    return high <= low ? low : low + static_cast<std::int64_t>(next() % static_cast<std::uint64_t>(high - low + 1));
  }

 private:
  std::atomic<std::uint64_t> state_;
};

/// The pause before another try: min · 2^(attempt − 1), at most max, then a random half of it taken off at the most.
inline std::chrono::milliseconds backoff(std::uint32_t attempt, std::chrono::milliseconds min, std::chrono::milliseconds max,
                                         std::uint64_t random) {
  const auto doubled = min.count() << std::min<std::uint32_t>(attempt - 1, 20);
  const auto whole = std::max<std::int64_t>(1, std::min<std::int64_t>(max.count(), doubled));
  return std::chrono::milliseconds(whole - static_cast<std::int64_t>(random % static_cast<std::uint64_t>(whole / 2 + 1)));
}

// The wall clock of a node, beside a machine whose clock may jump: as it boots before its time is set, or by a slip of its time server.
//
// It follows what is set by a little. A jump it follows only once it has lasted; until then it goes on by the steady clock, so that one
// wrong reading dates nothing. Thread-safe; a reading costs two clocks and an atomic load.
class guarded_clock final : public clock {
 public:
  /// A difference of more than `jump_min` is a jump, and is followed after `settle`.
  guarded_clock(const clock& machine, std::chrono::milliseconds jump_min, std::chrono::milliseconds settle);

  timestamp wall() const noexcept override;
  std::int64_t steady_us() const noexcept override { return machine_.steady_us(); }
  std::int64_t jumped_ms() const noexcept override { return jumped_ms_.load(std::memory_order_relaxed); }

  struct state {
    std::int64_t machine_off_ms = 0;  ///< how far the machine's clock is ahead of this one: a jump that is not followed yet
    std::int64_t jumps = 0;           ///< that were followed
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

// How old records are, counted in time that a node has worked on the journal, and not by the wall clock: one that is set wrong makes
// nothing old before its time.
//
// Where the journal stood is noted now and then, with the time worked so far. A record is younger than the last note before it.
// Thread-safe.
class record_ages {
 public:
  /// Goes on from what an earlier run has noted. `range`: ages up to this are told apart, to a hundredth of it.
  record_ages(const clock& time, const storage::snapshot& now, std::chrono::milliseconds range);

  /// Not less than the record's age. What is older than every note has the longest there is.
  std::chrono::milliseconds at_most(std::uint64_t sequence) const;
  /// Notes where the journal stands, where that is due: what is to be stored under storage::record_ages_key().
  std::optional<std::string> note(std::uint64_t next_sequence);

 private:
  struct place {
    std::uint64_t next_sequence = 0;
    std::int64_t worked_ms = 0;
  };
  std::int64_t worked_ms() const noexcept { return worked_before_ms_ + time_.steady_ms() - began_ms_; }

  const clock& time_;
  const std::int64_t spacing_ms_, began_ms_;  // began: by the steady clock
  std::int64_t worked_before_ms_ = 0;
  mutable std::mutex mutex_;
  std::deque<place> places_;  // oldest first
};

}  // namespace crema::actors
