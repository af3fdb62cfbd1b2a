// One attempt to decide one command at its aggregate. The entity performs each effect that the attempt returns, and reports the result,
// until the command has ended, has asked others, or must wait. Only the rule's decision shows which lock an ask needs, so the rule runs
// before the locks are checked. If the command then has to wait, the decision is discarded, and a later attempt begins anew.
//
//   run_rule ─┬─▶ compare_with_intents ─┬─▶ check_readers ─▶ lock_lookups ─▶ check_result ─▶ check_constraints ─▶ lock_answer ─▶ …
//             ├─▶ run_rule_on_pending ──┘                         │                                 │
//             └───────────────────────────────────────────────────┴─▶ ask ◀─────────────────────────┘
//
//   … ─▶ invalidate_row ─▶ invalidate_copies ─▶ prepare ─▶ check_predecessors ─▶ validate ─▶ conclude
//
// An effect that a command does not need is skipped. Each of ask, invalidate_copies, prepare and validate begins a round of asks, and ends
// the attempt. The attempt that follows the replies passes that point.
#pragma once

#include <cstdint>
#include <vector>

#include "kernel/protocol.hpp"
#include "kernel/wait_queue.hpp"

namespace crema::kernel {

class attempt {
 public:
  enum class effect : std::uint8_t {
    // The entity answers these with on_decided() and on_checked().
    run_rule,
    check_result,  ///< apply the runtime's own checks, which may turn the result into a rejection
    /// Search for what would violate a constraint. If a search is not complete, the entity answers with on_searching().
    check_constraints,
    // The entity answers these with on_done() or on_conflict().
    run_rule_on_pending,   ///< conflict: the rule decides in another way on the state with the other transactions' intents
    compare_with_intents,  ///< conflict: an intent would change the answer
    check_readers,         ///< conflict: the step changes a reader's answer, or the result of a search
    lock_lookups,
    lock_answer,
    invalidate_row,  ///< in this shard
    check_predecessors,
    // These end the attempt.
    finalize_own_steps,  ///< make the transaction's tentative steps at this aggregate exclusive, and begin anew
    prepare_own_steps,
    ask,  ///< also completes searches. The entity answers with on_conflict() if a search in this shard must wait
    invalidate_copies,
    prepare,
    validate,
    conclude,  ///< append the step, add the intent, reply or reject
    wait,      ///< see blocked()
    give_up,   ///< the transaction cannot take the lock that it needs; its setback is noted
  };

  /// What a rule has decided.
  enum class verdict : std::uint8_t {
    asks,     ///< it asks participants, or one of its searches is not complete
    answers,  ///< it accepts the command, and changes nothing
    steps,
    rejects,
    fails,  ///< the result is an operational error, which says nothing about the state
  };

  struct command {
    enum class kind : std::uint8_t {
      direct,  ///< a request or a durable message
      ask,
      prepare_for_commit,
      prepare_for_rejection,
    } is = kind::direct;
    bool may_overlap = false;
    transaction* own = nullptr;           ///< null if it has not begun a transaction
    const decision* continued = nullptr;  ///< its decision, if it has made asks
    transaction_age age = {};             ///< the number is 0 if it has neither waited nor asked
  };
  /// What can block a command at the aggregate. Each pointer may be null.
  struct situation {
    const aggregate_lock* lock = nullptr;
    lock_view seen = {};
    const decision* open = nullptr;  ///< the decision of another command, which waits for replies
    const wait_queue* queue = nullptr;
    bool has_locked_ranges = false;  ///< whether a search has locked any rows of the context
    /// How many copies rules can look up the aggregate in: 0 unless it is reference data, and otherwise one for each shard.
    std::size_t copies = 0;
  };
  struct decided {
    verdict is = verdict::answers;
    bool has_events = false;
    bool has_lookups = false;
    bool is_repeatable = true;  ///< false if the rule has used a lookup, a search or a random token
    bool has_constraints = false;
  };

  attempt(const command& what, const situation& at);

  effect begin();
  effect on_decided(const decided& what);
  effect on_checked(verdict is);
  effect on_searching();
  effect on_done();
  /// `blockers` may be empty if the reason is `intents`; the command then waits for all of them.
  effect on_conflict(lock_reason why, std::vector<transaction_ptr> blockers = {});
  /// The commit of `conclude` has found that tentative steps are not exact.
  effect on_inexact();

  const lock_view& seen() const noexcept { return at_.seen; }
  /// Whether the step of `conclude` becomes a tentative intent.
  bool is_tentative() const noexcept;
  /// After `wait`: why, and for which transactions. `asker` is the path of an ask, which is needed if it waits for its own transaction.
  blocked_attempt blocked(protocol& shard, const decision_path* asker);

 private:
  bool may_run(lock_mode mode);
  lock_mode mode_of_step() const noexcept;
  bool only_reads() const noexcept;
  effect after(effect done);
  effect after_conflicts();
  effect after_lookups();
  effect after_own_locks();
  effect after_predecessors();
  effect next(effect e) noexcept { return expected_ = e; }
  effect wait_or_give_up();

  command command_;
  const situation at_;
  decided decided_;
  lock_request request_;
  const lock_waiter* ahead_ = nullptr;
  std::vector<transaction_ptr> blockers_;
  effect expected_ = effect::wait;
};

}  // namespace crema::kernel
