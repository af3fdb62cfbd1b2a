// One aggregate is hot or sick, and must cost only the requests that need it. Each run has one node, default settings and no other fault.
//
// The run first sends some of the workload's commands twice, and reads from their traces which aggregates they need. It then injects a
// fault into an aggregate that a command needed both times, and floods it with that command. The commands that share no aggregate with
// it are repeated meanwhile. A command that looks up a context shares that context's aggregates with the commands that need them.
#pragma once

#include <cstdint>

#include "testkit/sim/violations.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

/// Three runs: the aggregate gets five times what it can serve, it throws, and it hangs.
violations run_isolation(const workload& s, std::uint64_t seed);

}  // namespace crema::sim
