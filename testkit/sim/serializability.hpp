// Checks that the committed transactions are strictly serializable (docs/how-to/simulate.md#serializability).
//
// Start here. The check has two parts:
// - Each step is decided again, on the state that the preceding steps produced, and with the answers that its participants give in this
//   replay. The rule must produce the same asks, events and answer as in the run. The replay also finds the transaction's reads in the
//   decision log.
// - Changes, reads, lookups, causes and real time determine which transactions must precede which others (conflicts.hpp). The resulting
//   graph must have no cycle.
#pragma once

#include "testkit/sim/decision_log.hpp"
#include "testkit/sim/final_state.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// Runs the check described above. Also checks that lookups return the same result in all rounds of a decision, that a request with an
/// idempotency key commits only once, and that no client received a rejection that depends on a dropped step. The member `shard` must be
/// set in each record of `end.journal`.
void check_serializable(const final_state& end, const decision_log& decisions, violations& found);

}  // namespace crema::sim
