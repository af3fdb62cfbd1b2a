#pragma once

#include <memory>
#include <vector>

namespace crema::kernel {

struct transaction;

/// Somebody who waits for transactions to end. The kernel only keeps such objects, and hands them back in effects::woken.
struct watcher {};
using watcher_ptr = std::shared_ptr<const watcher>;

/// The transactions that must end before a command can run. The list is immutable, so the commands that are queued behind a waiter can
/// share that waiter's list.
using blocker_list = std::shared_ptr<const std::vector<std::shared_ptr<transaction>>>;

/// The edges of the wait-for graph that begin at one waiting command. The edges exist for as long as the command's wait_queue keeps this
/// object.
struct lock_wait {
  /// The waiting transaction. Null if the command has not begun a transaction, and therefore holds no locks.
  const std::shared_ptr<transaction> waiter;
  /// True if the waiter only waits for its predecessors to commit. That is the normal course of a chain, and no sign of contention.
  const bool is_for_predecessors = false;
  blocker_list blockers = {};  ///< written by wait_graph::add()
};

/// A wait that is new, or whose list of blocking transactions has changed.
struct changed_wait {
  std::shared_ptr<lock_wait> wait;
  blocker_list blockers;
};

}  // namespace crema::kernel
