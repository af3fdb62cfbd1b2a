#pragma once

#include <optional>
#include <vector>

#include "actors/transactions/locks/wait_queue.hpp"
#include "actors/transactions/open_decision.hpp"

namespace crema::actors {

/// Finds the lock conflicts of one attempt to decide a command, and passes them to rule_on(), which says whether the command runs, waits or
/// aborts. If the command must wait, this class also finds the transactions that block it. All constructor arguments must outlive this
/// object. Its methods pass on any exception from the application's code.
class lock_check {
 public:
  /// What can block a command at the aggregate: the aggregate's lock, an earlier command that is waiting for the replies to its asks, and
  /// the queue of waiting commands. Each pointer may be null.
  struct aggregate_status {
    aggregate_lock* lock = nullptr;
    const open_decision* decision = nullptr;
    const wait_queue* queue = nullptr;
  };

  /// `own` is the command's transaction, or null if it has none. The constructor sets `state` to the state on which the command must be
  /// decided. That is the committed state, with the intents of `own` applied if no other transaction has intents here.
  lock_check(transaction_manager& transactions, const step_builder& rules, const aggregate_status& at, const delivery& command,
             const transaction* own, aggregate_state& state);

  const lock_view& seen() const noexcept { return seen_; }
  /// Whether the command may run with this lock mode, according to the conflicts that have been checked so far.
  bool may_run(lock_mode mode);
  bool may_run() const noexcept { return rule_on(request_).action == lock_action::run; }

  /// For a shared lock: checks whether the reader would get the same answer after each of the aggregate's intents.
  void compare_with_pending_states(const read_lock& read);
  /// For a command that may overlap with other transactions: checks that the command is decided in the same way whether or not their
  /// intents commit. `on_pending` is the decision on the state that includes those intents.
  void compare_with_pending_decision(const result<outcome>& on_committed, const result<outcome>& on_pending, bool has_looked_up);
  /// Whether the aggregate has read locks, or its collection is locked. If not, the caller can skip check_step().
  bool has_observers() const noexcept { return seen_.has_readers || transactions_.is_collection_locked(rules_.context().index); }
  /// Checks whether the step that changes the state from `before` to `after` conflicts with other transactions' reads. It conflicts if it
  /// would change the answer that the holder of a read lock has received, or if it would change a locked collection.
  void check_step(const aggregate_state& before, const aggregate_state& after);
  /// Tries to lock the context's collection, for the command `lock_collection`.
  void lock_collection();

  /// Returns why the command must wait, and which transactions block it. Call this only if may_run() is false. If the command waits for its
  /// own transaction, this reports the wait to the transaction_manager, which checks for a cycle.
  blocked_attempt blocked(bool may_overlap);

 private:
  transaction_manager& transactions_;
  const step_builder& rules_;
  const aggregate_status at_;
  const delivery& command_;
  const transaction* const own_;
  lock_view seen_;
  aggregate_state committed_;  // only the version and the archived flag are set
  lock_request request_;
  const lock_waiter* ahead_ = nullptr;
  std::vector<transaction_ptr> blockers_;
};

}  // namespace crema::actors
