// The handwritten workloads: behaviors/<system>/tests/workload.cpp.
#pragma once

#include <string_view>
#include <vector>

#include "testkit/sim/workload.hpp"

namespace crema::sim {

std::vector<workload> all_workloads();
/// Throws std::out_of_range for a system without one.
workload workload_of(std::string_view system);

}  // namespace crema::sim
