// Finds deadlocks, between transactions and within one (ADR 1).
//
// Each shard stores a part of the wait-for graph: the edges of the commands that wait at its own aggregates. A search follows these edges.
// For each transaction that it visits, it also sends a probe to the other shards of that transaction, where the search continues. This
// algorithm is called edge chasing (Chandy, Misra and Haas, 1983). Under two-phase locking, an edge exists until one of its two
// transactions ends, so a path that returns to its origin is a real cycle.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "kernel/transaction_age.hpp"
#include "storage/layout/record.hpp"

namespace crema::kernel {

struct transaction;

/// The state of one search for a path from the transaction `origin` back to itself.
struct deadlock_probe {
  /// Identifies the search, so that it visits each transaction only once in each shard.
  std::uint64_t search = 0;
  storage::transaction_id origin;
  /// The youngest transaction on the path so far. If the path is a cycle, this transaction is aborted, because it has waited least.
  storage::transaction_id youngest;
  transaction_age youngest_age;
};

struct deadlock_search_result {
  struct continuation {
    const transaction* at;  ///< a transaction that may wait in other shards, too
    deadlock_probe probe;
  };
  std::optional<storage::transaction_id> victim;  ///< the transaction to abort; set only if a cycle was found
  transaction* local_victim = nullptr;            ///< the victim's object, if the search has visited the victim in this shard
  std::vector<continuation> elsewhere;
};

/// Follows this shard's edges of the wait-for graph, starting at the transaction `from`.
deadlock_search_result search_deadlock(transaction& from, const deadlock_probe& probe, shard_id here);

/// Identifies a decision (one aggregate's handling of one command) that has made asks. The span id distinguishes it from other decisions of
/// the same aggregate.
struct decision_id {
  std::uint64_t span = 0;
  std::uint16_t context = 0;
  std::uint64_t aggregate = 0;
  friend auto operator<=>(const decision_id&, const decision_id&) = default;
};

/// A decision (one aggregate's handling of one command), and the chain of decisions whose asks led to it, back to the transaction's
/// coordinator.
struct decision_path {
  decision_id last;
  std::shared_ptr<const decision_path> asker;  ///< the decision that asked for this one; null for the coordinator's decision
};

/// The wait-for graph within one transaction. Its nodes are decisions (one aggregate's handling of one command). In each pair, the first
/// decision cannot end before the second. Obsolete pairs need not be removed, because a decision that has ended cannot be part of a cycle.
using decision_waits = std::set<std::pair<decision_id, decision_id>>;

/// Returns the edges of the wait-for graph that arise when an ask is blocked by its own transaction. `asker` is the chain of decisions that
/// led to the ask. `holder` is the decision that has locked the ask's receiver, and is itself waiting for replies.
decision_waits waits_of(const decision_path& asker, const decision_id& holder);
/// Returns the decisions of a cycle, in the order in which they wait for each other. The result is empty if there is no cycle.
std::vector<decision_id> find_cycle(const decision_waits& waits);

}  // namespace crema::kernel
