// The status of a cluster with several shards. Pure.
#pragma once

#include <vector>

#include <crema/declaration.hpp>
#include "core/queries/stored.hpp"
#include "core/reports/cluster.hpp"

namespace crema::cluster {

/// Merges the shards' status reports into one report for `/actuator/cluster`, which also includes the original reports as `shards`. In each
/// node's entry, `leads` lists the shards that the node leads, and `behind` is the node's largest lag in any shard.
reports::cluster_status merge_cluster_status(const std::vector<reports::cluster_shard>& shards);
/// Adds the status of each microservice to a merged report. `down` has the shards that are known to be down.
void add_microservices(reports::cluster_status& to, const system_declaration& system, shard_mask down);

}  // namespace crema::cluster
