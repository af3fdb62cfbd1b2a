// Checks that the committed transactions are strictly serializable (docs/testing.md#serializability).
//
// Start here. The check has three parts:
// - Each step runs through its rule again, on the state that its predecessors have left, and with the answers that its participants give
//   in this replay. It must come to the same asks, events and answer. The replay also finds the transaction's reads in the decision log.
// - Changes, reads, lookups, causes and real time say which transactions precede which others (conflicts.hpp). That order must have no
//   cycle.
// - Steps that may overlap are not ordered among each other, so they must commute.
#pragma once

#include "testkit/sim/decision_log.hpp"
#include "testkit/sim/final_state.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// Also checks that lookups are stable, that a request with an idempotency key commits once, and that no rejection that a client has
/// received depends on a dropped step. Each record of `end.journal` must have its `shard`.
void check_serializable(const final_state& end, const decision_log& decisions, violations& found);

/// No node has found, since it started, that a command breaks the promise of `overlaps`.
void check_overlap_promises(const std::vector<testing::virtual_node*>& shards, violations& found);

}  // namespace crema::sim
