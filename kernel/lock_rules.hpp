// The rules that say whether a command runs, waits or aborts (ADR 1). Every command is checked by rule_on(), which is a pure
// function. tests/kernel/lock_rules_test.cpp lists its results as a table.
#pragma once

#include <cstdint>
#include <limits>

namespace crema::kernel {

/// The lock that a command needs on its aggregate. The mode depends on what the command's rule decides.
enum class lock_mode : std::uint8_t {
  shared,       ///< an ask that records nothing, or is rejected
  overlapping,  ///< an ask that is declared to overlap, such as a credit to an account. Its step becomes a tentative intent
  overtaking,   ///< a request or message that is declared to overlap. Its step is recorded at once, before the tentative intents
  preparing,    ///< prepare_step, which makes a tentative intent final
  exclusive,    ///< any other command, and every decision that asks participants
};

/// Whether the aggregate is in the middle of a command whose rule has asked other aggregates, and is waiting for their replies. That state
/// is called an open decision. An open decision holds an update lock on the aggregate, which lets only readers run.
enum class open_decision_is : std::uint8_t {
  absent,
  asking,
  /// The decision's transaction is validating its reads before it commits, and can no longer wait for anything. All other commands must
  /// wait, even readers.
  validating,
};

/// The input of rule_on(): what a command needs, and which locks other transactions hold at its aggregate. A member that is not known yet
/// keeps its default value, which never causes a conflict. rule_on() can therefore be called before the application's rule has run, and
/// again afterwards.
struct lock_request {
  static constexpr std::int64_t no_deadline = std::numeric_limits<std::int64_t>::max();

  lock_mode mode = lock_mode::exclusive;
  /// Whether the aggregate is in the middle of a decision that waits for replies. That decision blocks the command even if both belong to
  /// the same transaction, because the asks of one transaction to one aggregate run one after the other.
  open_decision_is open_decision = open_decision_is::absent;
  bool others_have_overlapping_steps = false;  ///< other transactions have intents here, and none of those is exclusive
  bool others_have_exclusive_step = false;
  bool others_have_prepared_steps = false;
  bool may_join_chain = false;    ///< see lock_view
  bool has_own_steps = false;     ///< the command's own transaction has intents here
  bool depends_on_steps = false;  ///< the command's result would differ if the other transactions committed
  bool changes_read = false;      ///< the command's step would change the answer that a reader has received
  /// True if the command would change the result of another transaction's search, or if its own search must wait for another transaction.
  bool needs_locked_range = false;
  /// True if the command has looked up an invalid row of reference data, or would change a row that another transaction has looked up.
  bool needs_reference_row = false;
  bool has_open_predecessors = false;  ///< see transaction::predecessors
  bool is_behind_waiter = false;       ///< an older command is waiting, and would wait longer if this command ran first
  bool transaction_has_ended = false;
  std::int64_t time_left_ms = no_deadline;
  std::int64_t expected_wait_ms = 0;
};

enum class lock_action : std::uint8_t { run, wait, abort };

enum class lock_reason : std::uint8_t {
  none,
  // Reasons to wait
  open_decision,
  earlier_waiter,
  prepared_steps,
  intents,
  readers,
  locked_range,
  reference_row,
  predecessors,
  // Reasons to abort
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
  if (!r.others_have_overlapping_steps && !r.others_have_exclusive_step) return false;
  switch (r.mode) {
    // Other transactions have intents on this aggregate. If the reader's own transaction has intents here too, the reader must wait. The
    // reader would need a state that includes only the intents of its own transaction, and no such state is computed.
    case lock_mode::shared: return r.depends_on_steps || r.has_own_steps;
    case lock_mode::overlapping:
    case lock_mode::overtaking: return r.depends_on_steps || r.others_have_exclusive_step;
    case lock_mode::preparing: return false;
    case lock_mode::exclusive: break;
  }
  return true;
}

// A prepared step may have committed in another shard, and its client may have its response. So nothing can be recorded before it.
constexpr bool conflicts_with_chain(const lock_request& r) noexcept {
  return r.others_have_prepared_steps && (r.mode == lock_mode::overtaking || (r.mode == lock_mode::preparing && !r.may_join_chain));
}

constexpr lock_reason conflict_of(const lock_request& r) noexcept {
  const bool passes_decision =
      r.open_decision == open_decision_is::absent || (r.open_decision == open_decision_is::asking && r.mode == lock_mode::shared);
  if (!passes_decision) return lock_reason::open_decision;
  if (r.is_behind_waiter) return lock_reason::earlier_waiter;
  if (conflicts_with_chain(r)) return lock_reason::prepared_steps;
  if (conflicts_with_steps(r)) return lock_reason::intents;
  if (r.changes_read) return lock_reason::readers;
  if (r.needs_locked_range) return lock_reason::locked_range;
  if (r.needs_reference_row) return lock_reason::reference_row;
  return r.has_open_predecessors ? lock_reason::predecessors : lock_reason::none;
}

}  // namespace lock_rules

/// Decides whether a command runs, waits or aborts. A conflict alone only makes a command wait. A deadlock is resolved elsewhere, by ending
/// one of its transactions; the commands of that transaction then abort here.
constexpr lock_ruling rule_on(const lock_request& r) noexcept {
  if (r.time_left_ms <= 0) return {lock_action::abort, lock_reason::deadline};
  if (r.transaction_has_ended) return {lock_action::abort, lock_reason::transaction_ended};
  const auto conflict = lock_rules::conflict_of(r);
  if (conflict == lock_reason::none) return {};
  if (r.expected_wait_ms > r.time_left_ms) return {lock_action::abort, lock_reason::overload};
  return {lock_action::wait, conflict};
}

}  // namespace crema::kernel
