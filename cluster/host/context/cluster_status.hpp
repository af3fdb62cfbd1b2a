// The status of a shard as one node sees it, and the pure functions that turn this status into the response of `/actuator/cluster` and into
// health conditions (current problems).
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/consensus.hpp"
#include "cluster/health/node_health_view.hpp"
#include "cluster/host/context/host_messages.hpp"
#include "cluster/host/context/membership.hpp"
#include "cluster/transport/peer_transport.hpp"
#include "core/reports/cluster.hpp"
#include "core/reports/condition.hpp"

namespace crema::cluster {

struct cluster_view {
  std::string cluster, node;      ///< the names of the cluster and of the reporting node
  std::optional<shard_id> shard;  ///< nullopt if the cluster has only one shard
  consensus_status raft;
  std::uint64_t applied = 0;  ///< the local applied index
  members configuration;
  std::uint32_t replicas = 0;  ///< the desired number of replicas; 0 means one on each node
  node_rows nodes;
  std::set<std::string> drained;
  /// The latest report of each node. Nodes without a recent report are left out.
  std::map<std::string, node_report> reports;
  std::map<std::string, peer_status> peer_connections;
  std::map<std::string, std::string> relays;  ///< disconnected node → its relay node
  /// Whether the replicas have different data, and no version of the data is held by a majority. Only the leader sets this.
  bool has_diverged = false;
  std::string chosen_leader;   ///< the node that an operator has chosen as the leader, if any
  std::uint64_t rebuilds = 0;  ///< how often the local replica was rebuilt since the node started
  node_health_view node_health;
  /// Whether the local replica is stalled. The leader and the reports are then unknown.
  bool is_stale = false;
  /// The rule that chooses which nodes get a replica, from this node's settings. `placement.replicas` is ignored, and
  /// `cluster_view::replicas` is used instead.
  replica_placement placement = {};
  std::string shard_name = {};  ///< the shard's name in messages; see host_settings
  /// The replica id that each node last announced. The ids are up to date only while there is no leader, because only then do all nodes
  /// send announcements.
  std::map<std::string, replica_id> announced = {};

  /// The nodes that should have a replica.
  std::vector<std::string> placed() const {
    auto wanted = placement;
    wanted.replicas = replicas;
    return wanted.among(nodes, drained, configuration);
  }
  bool is_voter(const std::string& name) const {
    const auto known = nodes.find(name);
    return known != nodes.end() && has(configuration.voters, known->second.replica);
  }
};

/// Formats a shard's status as JSON. The field `problems` lists one sentence for each problem, with the most severe problem first.
nlohmann::json show(const cluster_view& v);
/// Returns the shard's current problems as health conditions, each with the other problems that may have caused it. `is_down` tells whether
/// the shard's microservice is down; see other_nodes::is_down().
std::vector<condition> conditions_of(const cluster_view& v, const system_declaration& system, bool is_down);

/// Whether a drained node can be stopped. The values are ordered by severity: if shards disagree, the most severe state is reported.
enum class stop_state : std::uint8_t {
  safe,
  pending,  ///< stopping is not safe yet, but the cluster is working to make it safe
  unsafe    ///< the shard would lose its majority, and only an operator can change that
};
struct stop_status {
  stop_state state = stop_state::safe;
  std::string reason = {};  ///< a sentence that explains the state; empty if stopping is safe
};

/// Decides whether this shard stays available if `node`, which must be in `v.nodes`, is stopped. Other drained nodes count as stopped.
stop_status evaluate_stop(const cluster_view& v, const std::string& node);
/// Combines the `stop` fields of a node over all shards. Returns nullopt if the node is
/// not drained in any shard.
std::optional<reports::cluster_node::stop_advice> show_stop(const std::vector<reports::cluster_shard>& shards, const std::string& node);

}  // namespace crema::cluster
