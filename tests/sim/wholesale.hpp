// The clients of the wholesaler (tests/support/wholesale.hpp). They choose among few values, so that searches meet the steps that would
// change their results. The simulation's own checks find phantoms and violated constraints.
#pragma once

#include "testkit/sim/workload.hpp"

namespace crema::sim {

workload wholesale_workload();

}  // namespace crema::sim
