#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cluster/host/context/membership.hpp"
#include "cluster/replica.hpp"

namespace crema::cluster {

/// Nodes compare digests of their system definitions (declarations) to decide which node may lead a shard. Some shards can be led by any
/// node, whichever version of the definition the node runs. For such a shard, nodes use this constant instead of the real digest.
inline constexpr std::uint64_t any_declaration = 1;

/// The member name of a node that runs without a cluster. Such a member has no address.
inline constexpr const char* standalone_node_name = "standalone";

/// A node's settings for one shard.
struct host_settings {
  std::string cluster, node;                        ///< the names of the cluster and of this node
  bool is_standalone = false;                       ///< see node_settings::is_standalone()
  std::string listen;                               ///< the address for peer connections
  std::vector<std::string> join;                    ///< addresses of the cluster's nodes; needed for bootstrap
  std::chrono::milliseconds remove_after{0};        ///< a node that is unreachable for this long is removed; 0 disables removal
  std::chrono::milliseconds restart_time_limit{0};  ///< how long requests wait for a leader that has shut down; see node_dependencies
  /// Whether this node leaves the cluster when it stops. A node that is listed in `join` never leaves.
  bool leaves_on_stop = false;
  replica_placement placement;
  std::string microservice;  ///< the stored name of the microservice that this node runs; see node_row
  /// The shard's name in messages, from describe_shard(). If it is empty, messages use the shard's number.
  std::string shard_name;
  /// Whether the cluster has several shards. If so, the shard's preferred leader is the first node that `placement` chooses.
  bool is_one_of_several = false;
  /// About how many shards each node leads. Some limits of a node are divided among these shards.
  std::uint64_t shards_led = 1;
  /// The replica's storage and options. shard_machine and replica_slot add the id, the commit order and the callbacks.
  replica_dependencies replica;
  std::uint64_t seed = 0;         ///< a random number, for replica ids and election timeouts
  std::string version;            ///< the version of this program
  std::uint64_t declaration = 0;  ///< the storage::declaration_digest() of the system that this node runs
  /// Throws storage_error if the system definition in this node's program would misread the stored state. The node then stops.
  std::function<void(const storage::snapshot&)> check_declaration = {};
  /// Called before this node bootstraps the shard. Returns the directory with the shard's initial data, whose data file is then moved into
  /// the shard's directory. An empty path means that the shard starts empty, and nullopt means that the function should be called again
  /// later. If it throws, the node stops.
  std::function<std::optional<std::filesystem::path>()> first_state = [] { return std::filesystem::path(); };

  // The remaining members are used when all nodes of a microservice have lost their data; see total_loss_detector.
  /// Returns all nodes of the cluster from the coordination shard, or no rows if they are not known yet. Not set if the shard does not
  /// belong to a microservice.
  std::function<node_rows()> all_nodes = {};
  /// Whether the shard has only views, which can be rebuilt from events. If all replicas are lost, such a shard starts empty automatically.
  /// For any other shard, that loss stops the node.
  bool has_only_views = false;
  bool begins_empty = false;  ///< whether an operator has accepted the loss of all replicas, so that the shard may start empty
  /// Writes the initial state of a shard that starts empty because all of its replicas were lost.
  std::function<void(storage::write_transaction&)> write_empty_state = {};
};

}  // namespace crema::cluster
