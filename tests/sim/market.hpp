// A system in which every `overlaps` is wrong, and in which the catalogue changes while orders look it up. Neither may change a result.
//
// Debits and credits overlap, although a debit needs funds. So do the claim and the release of a stall, and the drawing of a number that
// the asker records, directly or through a clerk. The system has no placement, so its transactions cross shards.
#pragma once

#include "testkit/sim/workload.hpp"

namespace crema::sim::market {

workload simulated_workload();

}  // namespace crema::sim::market
