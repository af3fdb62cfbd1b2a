#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cluster/host/membership.hpp"
#include "cluster/replica.hpp"

namespace crema::cluster {

/// What a node is told of its part in one shard.
struct host_settings {
  std::string cluster, node;                  ///< their names
  std::string listen;                         ///< the address of this node's links
  std::vector<std::string> join;              ///< addresses of the cluster's nodes; what founding needs, where there is nothing yet
  std::chrono::milliseconds remove_after{0};  ///< another node, once it is silent for so long; 0: never
  replica_placement placement;
  bool is_one_of_several = false;  ///< then the lead goes to the node that the placement names first
  replica_parts replica;           ///< without its id, order and events
  std::uint64_t seed = 0;          ///< random
  std::string version;             ///< of this program
  std::uint64_t declaration = 0;   ///< storage::declaration_digest() of its system
  /// Throws storage_error if this node's declaration would misread the state. Then the node does not go on.
  std::function<void(const storage::snapshot&)> check_declaration = {};
};

}  // namespace crema::cluster
