// A seeded simulation of real replicas in virtual time, with logs and states on a disk that loses power.
//
// Invariants:
// - Acknowledged writes eventually reach every replica, rejected writes reach none, and all replicas converge.
// - A replica that is ready to lead has all acknowledged writes.
// - Writes resume once the faults end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace crema::testing {

struct replicas_run {
  std::string fault;  ///< the violated invariant, if any
  std::uint64_t acknowledged = 0, refused = 0, unknown = 0, killed = 0, power_cuts = 0, replaced = 0, offered_again = 0;
};

/// `disks_lie`: a canary. The disks acknowledge syncs without performing them.
replicas_run run_replicas(std::uint64_t seed, bool disks_lie = false);

}  // namespace crema::testing
