// Which nodes have a shard's replicas, and which of them leads it. Pure: whoever knows the same nodes comes to the same places.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "behaviors/core/placement.hpp"
#include "cluster/host/node_row.hpp"

namespace crema::cluster {

struct replica_placement {
  shard_id shard = 0;
  std::uint32_t replicas = 0;  ///< 0: each node has one

  /// The one that is to lead comes first. The nodes stand in a ring, by their names, and each shard begins one further. A node that is
  /// drained has a replica only where the others are too few.
  std::vector<std::string> among(const node_rows& nodes, const std::set<std::string>& drained) const {
    std::vector<std::string> ring, spare;
    for (const auto& [name, row] : nodes) (drained.contains(name) ? spare : ring).push_back(name);
    if (!ring.empty()) std::rotate(ring.begin(), ring.begin() + static_cast<std::ptrdiff_t>(shard % ring.size()), ring.end());
    ring.insert(ring.end(), spare.begin(), spare.end());
    if (replicas != 0 && ring.size() > replicas) ring.resize(replicas);
    return ring;
  }
};

}  // namespace crema::cluster
