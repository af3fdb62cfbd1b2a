// Cluster availability. The cafeteria runs on a simulated cluster, customers order and read at every node, and one lasting fault is
// injected. The seed chooses the fault, its target and the cluster's shape.
//
// Invariants:
// - If a majority of a shard's replicas can reach each other and a node, the shard's requests at that node succeed again within
//   `recovery_max`, and the node is ready.
// - Leadership stabilizes. A lost leader is replaced once.
// - A degraded node keeps running, leads nothing, is not ready, and is named in the status. If no node is healthy, requests still succeed.
// - Replicas with different damage repair each other. If all have the same damage, the status says so, and the copying ends.
// - Planned changes fail no request and do not change readiness.
// - The status reports a shard without a majority and a cut connection, and raises no false alarm.
// - Afterwards replicas and leaders return to their assigned nodes.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "testkit/sim/violations.hpp"

namespace crema::sim {

inline constexpr std::chrono::seconds recovery_max{6};
/// This many consecutive seeds cover each kind of fault once.
inline constexpr std::uint64_t liveness_troubles = 21;

struct liveness_run {
  violations found;
  std::string workload;  ///< a description of the cluster and its fault
  std::uint64_t requests = 0, required = 0, granted = 0;
};

liveness_run run_liveness(std::uint64_t seed);

}  // namespace crema::sim
