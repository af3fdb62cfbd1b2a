// One microservice is dead, and must cost only the requests that need it. Each run has a cluster that is split at random, default settings
// and no other fault.
//
// A command needs its context and those that it may ask, as the declaration says. A transaction of the dead microservice may hold an
// aggregate in one of them, and the command then waits. A read needs the microservice that has the rows.
#pragma once

#include <cstdint>

#include "testkit/sim/violations.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

/// Restarts a node of each microservice in turn, which must fail no request, and then kills the microservice. Both happen in the middle of
/// requests. After each return, the invariants must hold.
violations run_outage(const workload& s, std::uint64_t seed);

/// The disks of one microservice are reverted to snapshots, or emptied, in the middle of requests. If a partner knows more of it, it must
/// not serve before it is recovered. Afterwards no id is used again, and the invariants hold once the open items are written off.
violations run_reverted_disk(const workload& s, std::uint64_t seed);

}  // namespace crema::sim
