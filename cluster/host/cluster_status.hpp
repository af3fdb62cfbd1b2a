// The cluster status as one node sees it: `/actuator/cluster`.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/consensus.hpp"
#include "cluster/fitness/fitness_view.hpp"
#include "cluster/host/host_messages.hpp"
#include "cluster/host/members/membership.hpp"
#include "cluster/transport/peer_transport.hpp"
#include "core/queries/condition.hpp"

namespace crema::cluster {

struct cluster_view {
  std::string cluster, node;      ///< of the reporting node
  std::optional<shard_id> shard;  ///< nothing: it is the only one
  consensus_status agreement;
  std::uint64_t applied = 0;  ///< the local applied index
  members who;
  std::uint32_t replicas = 0;  ///< the target count; 0: one on each node
  node_rows nodes;
  std::set<std::string> drained;
  std::map<std::string, node_report> reports;  ///< the latest of each; none of a node that was not heard of lately
  std::map<std::string, peer_status> peer_connections;
  std::map<std::string, std::string> relays;  ///< disconnected node → its relay node
  bool has_diverged = false;                  ///< digests differ without a majority. Only the leader knows
  std::string chosen_leader;                  ///< by an operator
  std::uint64_t rebuilds = 0;                 ///< of the replica here, since the start
  fitness_view fitness;
  bool is_stale = false;             ///< the replica here is stalled, so no leader and no reports are known
  replica_placement placement = {};  ///< as this node is set up; `replicas` takes precedence
  std::string shard_name = {};       ///< as in host_settings
  /// The replica that each node last announced. Current only while there is no leader, because all nodes then announce themselves.
  std::map<std::string, replica_id> announced = {};

  /// The nodes that should have a replica.
  std::vector<std::string> placed() const {
    auto wanted = placement;
    wanted.replicas = replicas;
    return wanted.among(nodes, drained, who);
  }
  bool is_voter(const std::string& name) const {
    const auto known = nodes.find(name);
    return known != nodes.end() && has(who.voters, known->second.replica);
  }
};

/// Pure. `problems`: sentences, the worst first.
nlohmann::json show(const cluster_view& v);
/// Pure. The same problems for the list of conditions, by their causes. `is_down`: as other_nodes has it.
std::vector<condition> conditions_of(const cluster_view& v, const system_declaration& system, bool is_down);

/// In the order of their severity: of several shards, the last counts.
enum class stop_state : std::uint8_t {
  safe,
  pending,  ///< the cluster is working towards it
  unsafe    ///< the shard would lose its majority, and only an operator can change that
};
struct stop_verdict {
  stop_state state = stop_state::safe;
  std::string reason = {};  ///< a sentence; empty where it is safe
};

/// Pure. Whether this shard can do without `node`, which is one of `v.nodes`. Other drained nodes count as stopped.
stop_verdict evaluate_stop(const cluster_view& v, const std::string& node);
/// Pure. The field `stop` of a node for all shards, from show() of each. Null: no shard has drained it.
nlohmann::json show_stop(const std::vector<nlohmann::json>& shards, const std::string& node);

}  // namespace crema::cluster
