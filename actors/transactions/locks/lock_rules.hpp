// Decides whether a command runs, waits or aborts (docs/adr/0001). Every command passes through rule_on(), which is pure.
// tests/actors/lock_rules_test.cpp has its table.
#pragma once

#include <cstdint>
#include <limits>

namespace crema::actors {

/// The lock that a command needs on its aggregate. It follows from the rule's decision.
enum class lock_mode : std::uint8_t {
  shared,       ///< an ask that records nothing, or is rejected
  overlapping,  ///< a command that its author has declared to commute with the other overlapping commands
  exclusive,    ///< any other command, and every decision that asks participants
};

/// The decision that waits at the aggregate for its participants, if there is one. It holds an update lock: it admits only readers.
enum class open_decision_is : std::uint8_t {
  absent,
  asking,
  validating,  ///< its transaction is releasing its shared locks, so it must not have to wait for a further reader
};

/// A command at its aggregate, and what the other transactions hold there. A fact that is not known yet keeps its default, which is no
/// obstacle. So the rules can be applied before the author's rule has run, and again afterwards.
struct lock_request {
  static constexpr std::int64_t no_deadline = std::numeric_limits<std::int64_t>::max();

  lock_mode mode = lock_mode::exclusive;
  open_decision_is open_decision = open_decision_is::absent;  ///< also one of its own transaction, whose asks take turns
  bool meets_overlapping_steps = false;                       ///< other transactions have intents, and all of them may overlap
  bool meets_exclusive_step = false;
  bool has_own_steps = false;            ///< its own transaction has intents here
  bool depends_on_steps = false;         ///< its result would differ if the intents of the others committed
  bool changes_read = false;             ///< its step would change the answer that a reader has got
  bool needs_locked_collection = false;  ///< it changes or locks a collection that another transaction has locked or changed
  bool is_behind_waiter = false;         ///< an older command waits, and would wait longer if this one passed it
  bool transaction_has_ended = false;
  std::int64_t time_left_ms = no_deadline;
  std::int64_t expected_wait_ms = 0;
};

enum class lock_action : std::uint8_t { run, wait, abort };

enum class lock_reason : std::uint8_t {
  none,
  // To wait
  open_decision,
  earlier_waiter,
  pending_steps,
  readers,
  locked_collection,
  // To abort
  transaction_ended,
  deadline,
  overload,
};

struct lock_ruling {
  lock_action action = lock_action::run;
  lock_reason reason = lock_reason::none;
  friend bool operator==(const lock_ruling&, const lock_ruling&) = default;
};

namespace lock_rules {

constexpr bool conflicts_with_steps(const lock_request& r) noexcept {
  if (!r.meets_overlapping_steps && !r.meets_exclusive_step) return false;
  switch (r.mode) {
    // No stored state has only the reader's own steps, so its answer cannot be compared.
    case lock_mode::shared: return r.depends_on_steps || r.has_own_steps;
    case lock_mode::overlapping: return r.depends_on_steps || r.meets_exclusive_step;
    case lock_mode::exclusive: break;
  }
  return true;
}

constexpr lock_reason conflict_of(const lock_request& r) noexcept {
  const bool passes_decision =
      r.open_decision == open_decision_is::absent || (r.open_decision == open_decision_is::asking && r.mode == lock_mode::shared);
  if (!passes_decision) return lock_reason::open_decision;
  if (r.is_behind_waiter) return lock_reason::earlier_waiter;
  if (conflicts_with_steps(r)) return lock_reason::pending_steps;
  if (r.changes_read) return lock_reason::readers;
  return r.needs_locked_collection ? lock_reason::locked_collection : lock_reason::none;
}

}  // namespace lock_rules

/// A conflict never aborts by itself. A deadlock ends the transaction of its victim, whose commands then abort here.
constexpr lock_ruling rule_on(const lock_request& r) noexcept {
  if (r.time_left_ms <= 0) return {lock_action::abort, lock_reason::deadline};
  if (r.transaction_has_ended) return {lock_action::abort, lock_reason::transaction_ended};
  const auto conflict = lock_rules::conflict_of(r);
  if (conflict == lock_reason::none) return {};
  if (r.expected_wait_ms > r.time_left_ms) return {lock_action::abort, lock_reason::overload};
  return {lock_action::wait, conflict};
}

}  // namespace crema::actors
