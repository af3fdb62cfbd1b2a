#pragma once

#include <optional>
#include <vector>

#include "actors/transactions/locks/wait_queue.hpp"
#include "actors/transactions/open_decision.hpp"

namespace crema::actors {

/// Gathers the facts for rule_on() during one attempt to decide a command, and names the blockers if the command must wait. All arguments
/// outlive it. Its methods propagate what the author's code throws.
class lock_check {
 public:
  /// What is at the aggregate, apart from the command itself. Each may be null.
  struct surroundings {
    aggregate_lock* lock = nullptr;
    const open_decision* decision = nullptr;
    const wait_queue* queue = nullptr;
  };

  /// `own`: the command's transaction, or null. Sets `state` to the state to decide on: the committed one, with the intents of `own` unless
  /// other transactions have intents, too.
  lock_check(transaction_manager& transactions, const step_builder& rules, const surroundings& at, const delivery& command,
             const chain* own, aggregate_state& state);

  const lock_view& seen() const noexcept { return seen_; }
  /// Whether the command may run in this mode, as far as is known.
  bool may_run(lock_mode mode);
  bool may_run() const noexcept { return rule_on(request_).action == lock_action::run; }

  /// For a shared lock: compares the answer with those on the states that the pending steps lead to.
  void compare_with_pending_states(const read_lock& read);
  /// For an overlapping command: compares its decision on the committed state with its decision on the pending state.
  void compare_with_pending_decision(const result<outcome>& on_committed, const result<outcome>& on_pending, bool has_looked_up);
  /// Whether check_step() could find a conflict.
  bool has_observers() const noexcept { return seen_.has_readers || transactions_.is_collection_locked(rules_.context().index); }
  /// Finds the readers and lookups that would notice this step.
  void check_step(const aggregate_state& before, const aggregate_state& after);
  /// For lock_collection.
  void lock_collection();

  /// Requires that the command may not run. Reports a wait for its own transaction to the transaction manager.
  blocked_attempt blocked(bool may_overlap);

 private:
  transaction_manager& transactions_;
  const step_builder& rules_;
  const surroundings at_;
  const delivery& command_;
  const chain* const own_;
  lock_view seen_;
  aggregate_state committed_;  // without its fields
  lock_request request_;
  const lock_waiter* ahead_ = nullptr;
  std::vector<chain_ptr> blockers_;
};

}  // namespace crema::actors
