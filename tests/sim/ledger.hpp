// A system whose readers can tell whether a response shows one state (ADR 179).
//
// A transfer books the same amount from one account to another, so the balances always add up to zero. Three views repeat the accounts and
// the transfers: one in each aggregate's shard, one that adds up the shards, and one over all shards.
#pragma once

#include "testkit/sim/workload.hpp"

namespace crema::sim::ledger {

/// Needs a cluster, because only real nodes open one state for a read.
workload simulated_workload();

}  // namespace crema::sim::ledger
