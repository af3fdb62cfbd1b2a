// Checks at the end of a run that queries return the same results as a system without shards would. The expected results come from
// projecting the journals of all shards into a single table for each view.
#pragma once

#include <vector>

#include "testkit/sim/final_state.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// Checks that each view has applied all its events. Returns false if a view is incomplete, because such a view cannot be queried.
bool check_views_complete(const std::vector<final_state>& shards, violations& found);

/// Checks that each view, finder (declared query) and sum returns over HTTP what it would return with one shard. Only the order of rows,
/// and the ids of appended rows, may differ.
void check_same_as_one_shard(const std::vector<final_state>& shards, transport& api, violations& found);

}  // namespace crema::sim
