#pragma once

#include <memory>
#include <vector>

namespace crema::actors {

struct chain;

/// The transactions that must end before a command can run. Immutable, so all commands behind one waiter share its list.
using blocker_list = std::shared_ptr<const std::vector<std::shared_ptr<chain>>>;

/// The edges of the wait-for graph that begin at one waiting command. They exist for as long as its wait_queue keeps this.
struct lock_wait {
  const std::shared_ptr<chain> waiter;  ///< null: the command has begun no transaction, so it holds nothing
  blocker_list blockers = {};           ///< written by transaction_manager::await()
};

/// A wait that is new, or has other blockers than before.
struct changed_wait {
  std::shared_ptr<lock_wait> wait;
  blocker_list blockers;
};

}  // namespace crema::actors
