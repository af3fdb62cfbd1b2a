// The differential simulation: the same commands, times and outages, first in a random split with random shards, then in one process.
// Responses, events, rows, notifications and dead letters must agree, also after an erasure.
//
// One process would allocate other numbers, so it is given those of the split. Commands are sent one at a time, and all else that could
// race is kept apart. A microservice that is down corresponds to stopped contexts.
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
  std::uint64_t operations = 0;    ///< that the workload was asked for
};

/// Of the workload's operations, it leaves out the reads. It does not run the workload's `check`.
layout_comparison compare_layouts(const workload& s, std::uint64_t seed);

}  // namespace crema::sim
