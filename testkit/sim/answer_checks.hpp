// Checks of what a run answers at its end, against a model without shards: all journals are projected into one table for each view.
#pragma once

#include <vector>

#include "testkit/sim/final_state.hpp"
#include "testkit/sim/transport.hpp"
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// Each view has applied all its events. If not, returns false: the view cannot be read.
bool check_views_complete(const std::vector<final_state>& shards, violations& found);

/// Each view, finder and sum answers over HTTP as it would with one shard. Only the order of rows, and the numbers of appended rows, may
/// differ.
void check_same_as_one_shard(const std::vector<final_state>& shards, transport& api, violations& found);

}  // namespace crema::sim
