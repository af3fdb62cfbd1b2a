// What a node is told of its cluster.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "cluster/links/settings.hpp"

namespace crema::cluster {

struct node_settings {
  std::string node;                           ///< its name; empty: it stands alone
  std::string name = "crema";                 ///< of the cluster
  std::uint32_t shards = 1;                   ///< in which its data are; said when it begins
  std::uint32_t replicas = 0;                 ///< of each shard; 0: each node has one
  std::vector<std::string> join;              ///< addresses of other nodes' links
  std::chrono::milliseconds remove_after{0};  ///< a node that is not in `join` and is silent for so long; 0: never
  link_settings links;
};

}  // namespace crema::cluster
