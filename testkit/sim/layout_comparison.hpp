// The differential simulation. It runs the same commands and outages at the same times in two layouts: first split into random
// microservices with a random number of shards, and then as one process. Responses, events, rows, notifications and dead letters must be
// equal in both layouts, also after an erasure.
//
// The single process would allocate different ids, so it reuses the ids of the split layout. Commands are sent one at a time, and other
// sources of races, such as timers, are separated in time. While a microservice is down in the split layout, the single process stops the
// same contexts.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "testkit/sim/violations.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

struct layout_comparison {
  violations found;
  std::vector<std::string> steps;  ///< one line for each command, outage and pause
  std::uint64_t operations = 0;    ///< how many operations were drawn from the workload
};

/// Runs the comparison for one seed. The workload's reads are skipped, and the workload's `check` is not run.
layout_comparison compare_layouts(const workload& s, std::uint64_t seed);

}  // namespace crema::sim
