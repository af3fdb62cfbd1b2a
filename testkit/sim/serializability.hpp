// Checks that the committed chains have decided as if they had run one after the other (docs/transactions.md).
//
// The order of each aggregate's records orders their chains, except that steps that may overlap commute. These orders must not form a
// cycle. Each step then runs through its rule again, on the state that the chains before it have left, and with the answers that its
// partners give in this replay. It must come to the same asks, events and answer.
#pragma once

#include "testkit/sim/decision_log.hpp"
#include "testkit/sim/final_state.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// Also checks that no refusal that a client has got, and no answer of an ask that records nothing, rests on a dropped step. Each record of
/// `end.journal` must have its `shard`.
void check_serializable(const final_state& end, const decision_log& decisions, violations& found);

/// No node has found, since it started, that a command breaks the promise of `overlaps`.
void check_overlap_promises(const std::vector<testing::virtual_node*>& shards, violations& found);

}  // namespace crema::sim
