// Whether a cluster stays up. The cafeteria runs on a simulated cluster, customers order and read at every node, and one trouble strikes
// and lasts. The seed chooses the trouble, the cluster's shape, and whom it strikes.
//
// What must hold:
// - Whenever a shard's majority can talk to each other and to a door, its requests there succeed again within `recovery_max`, and that
//   node is ready.
// - Leads come to rest. A lost leader is replaced once.
// - What is planned fails no request and flips no readiness.
// - The status names a shard without a majority and a link that is cut, and raises no false alarm.
// - Afterwards replicas and leads return to their places.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "testkit/sim/violations.hpp"

namespace crema::sim {

inline constexpr std::chrono::seconds recovery_max{6};
/// So many seeds in a row have each kind of trouble once.
inline constexpr std::uint64_t liveness_troubles = 11;

struct liveness_run {
  violations found;
  std::string workload;  ///< for people: the cluster, and what struck it
  std::uint64_t requests = 0, required = 0, granted = 0;
};

liveness_run run_liveness(std::uint64_t seed);

}  // namespace crema::sim
