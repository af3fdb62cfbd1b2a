// Chooses the node that bootstraps a shard. This class does no I/O: shard_bootstrapper sends and receives its messages.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/host/context/membership.hpp"

namespace crema::cluster {

/// Chooses the single node that bootstraps a new cluster, regardless of start order and restarts.
///
/// A node with an empty directory cannot distinguish a new cluster from the loss of its own disk. So it waits until every configured node
/// is reachable and has no cluster either, and until all nodes report the same set of nodes. Among the nodes that may have a replica, the
/// node whose name sorts first then bootstraps the cluster. Once any node has a cluster, all other nodes join it.
class bootstrap {
 public:
  using time = std::chrono::steady_clock::time_point;

  /// `addresses` are the addresses in cluster.join, which may include this node's own address.
  bootstrap(std::string node, const std::vector<std::string>& addresses);

  /// Records that the node with this name answered at this address.
  void set_node_at(const std::string& address, const std::string& node);
  /// Records the bootstrap status that another node has sent.
  void observe(const std::string& node, bootstrap_status status, time now, node_row row = {}) {
    statuses_[node] = {std::move(status), now, std::move(row)};
  }

  /// The bootstrap status that this node sends to the other nodes.
  bootstrap_status status(time now) const;
  /// Returns the nodes that would get a replica of the new shard, among the nodes that have not joined a cluster yet. `own` describes this
  /// node.
  std::vector<std::string> initial_nodes(time now, const replica_placement& placement, const node_row& own) const;
  /// Whether this node should bootstrap the cluster now.
  bool is_bootstrap_node(time now, const replica_placement& placement = {}, const node_row& own_row = {}) const;
  /// Returns the addresses in cluster.join for which the bootstrap is still waiting, because no recent bootstrap status has come from them.
  std::vector<std::string> missing_addresses(time now) const;

 private:
  struct received_status {
    bootstrap_status status;
    time at;
    node_row row;
  };
  bool has_recent_status(const std::string& node, time now) const;

  const std::string node_;
  std::map<std::string, std::string> node_by_address_;  // the name is empty until a node has answered at the address
  std::map<std::string, received_status> statuses_;
};

}  // namespace crema::cluster
