// Finds deadlocks, between transactions and within one (docs/adr/0001).
//
// Each shard has the part of the wait-for graph whose edges begin at its own aggregates. A search follows these edges, and continues by a
// probe in the other shards of each transaction that it passes. This is edge chasing (Chandy, Misra and Haas, 1983). Under two-phase
// locking an edge lasts until one of its transactions ends, so a path that returns to its origin is a real cycle.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "actors/dispatch/delivery.hpp"

namespace crema::actors {

/// One search for a path from `origin` back to itself.
struct deadlock_probe {
  std::uint64_t search = 0;  ///< identifies it, so that it passes each transaction once in each shard
  storage::chain_id origin;
  storage::chain_id youngest;  ///< on the path so far. It has waited least, so it is the victim
  chain_age youngest_age;
};

struct deadlock_search_result {
  struct continuation {
    const chain* at;  ///< a transaction that may wait in other shards, too
    deadlock_probe probe;
  };
  std::optional<storage::chain_id> victim;  ///< set: there is a cycle
  chain* local_victim = nullptr;            ///< the same transaction, if the path has passed it in this shard
  std::vector<continuation> elsewhere;
};

/// Follows this shard's edges, beginning with those of `from`. The caller holds the mutex of the transaction_manager.
deadlock_search_result search_deadlock(chain& from, const deadlock_probe& probe, shard_id here);

/// One decision that has asked participants. Its span tells it from the other decisions of the same aggregate.
struct decision_id {
  std::uint64_t span = 0;
  std::uint16_t context = 0;
  std::uint64_t aggregate = 0;
  friend auto operator<=>(const decision_id&, const decision_id&) = default;
};

/// A decision, and the decisions whose asks have led to it.
struct decision_path {
  decision_id last;
  std::shared_ptr<const decision_path> asker;  ///< null at the coordinator
};

/// Pairs of decisions of one transaction, of which the first cannot end before the second. No pair needs to be removed: a decision that has
/// ended is on no cycle.
using decision_waits = std::set<std::pair<decision_id, decision_id>>;

/// The waits of an ask that was made on this path, and has met the open decision `holder` of its own transaction.
decision_waits waits_of(const decision_path& asker, const decision_id& holder);
/// The decisions of a cycle, in their order. Empty if there is none.
std::vector<decision_id> find_cycle(const decision_waits& waits);

}  // namespace crema::actors
