#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "cluster/host/members/membership.hpp"
#include "cluster/replica.hpp"

namespace crema::cluster {

/// Stands for the declaration in a shard that any version of the system can lead.
inline constexpr std::uint64_t any_declaration = 1;

/// The name under which a standalone node is a member of its shards. Its row has no address.
inline constexpr const char* standalone_node_name = "standalone";

/// A node's settings for one shard.
struct host_settings {
  std::string cluster, node;                        ///< their names
  bool is_standalone = false;                       ///< as in node_settings
  std::string listen;                               ///< the address for peer connections
  std::vector<std::string> join;                    ///< addresses of the cluster's nodes; needed for bootstrap
  std::chrono::milliseconds remove_after{0};        ///< remove a node that is silent this long; 0: never
  std::chrono::milliseconds restart_time_limit{0};  ///< as in node_dependencies
  bool leaves_on_stop = false;                      ///< unless `join` lists this node
  replica_placement placement;
  std::string microservice;        ///< as in node_row
  std::string shard_name;          ///< as describe_shard() gives it; empty: by its number
  bool is_one_of_several = false;  ///< if set, the placement's first node is the preferred leader
  std::uint64_t shards_led = 1;    ///< by each node, about. They share some of its limits
  replica_dependencies replica;    ///< without its id, order and events
  std::uint64_t seed = 0;          ///< random
  std::string version;             ///< of this program
  std::uint64_t declaration = 0;   ///< storage::declaration_digest() of its system
  /// Throws storage_error if this node's declaration would misread the state. Then the node does not go on.
  std::function<void(const storage::snapshot&)> check_declaration = {};
  /// Asked before this node bootstraps the shard: the directory with the data to begin with, whose file is moved. Empty: there are none.
  /// Nothing: ask again later. If it throws, the node does not go on.
  std::function<std::optional<std::filesystem::path>()> first_state = [] { return std::filesystem::path(); };

  // For a microservice whose nodes have all lost their data
  std::function<node_rows()> all_nodes = {};  ///< as the coordination shard knows them; empty: not yet. Not set: this is no microservice
  bool has_only_views = false;                ///< then it begins empty by itself; otherwise the node does not go on
  bool begins_empty = false;                  ///< an operator has accepted the loss
  std::function<void(storage::transaction&)> write_empty_state = {};
};

}  // namespace crema::cluster
