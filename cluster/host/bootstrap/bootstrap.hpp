// The choice of the node that bootstraps a shard. Pure; shard_founder sends its messages.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/host/members/membership.hpp"

namespace crema::cluster {

/// Chooses the single node that bootstraps a new cluster, regardless of start order and restarts.
///
/// A node with an empty directory cannot distinguish a new cluster from the loss of its own disk. So it waits until every configured node
/// is reachable and has no cluster either, and all of them report the same about the same set of nodes. Then the node whose name sorts
/// first bootstraps, of those that may have a replica. Once any node has a cluster, all others join it.
class bootstrap {
 public:
  using time = std::chrono::steady_clock::time_point;

  /// `addresses`: of the nodes that the settings name; this one may be among them.
  bootstrap(std::string node, const std::vector<std::string>& addresses);

  /// A node answered at this address.
  void meet(const std::string& address, const std::string& node);
  void hear(const std::string& node, bootstrap_status word, time now, node_row row = {}) {
    words_[node] = {std::move(word), now, std::move(row)};
  }

  bootstrap_status word(time now) const;
  /// The nodes without a cluster that would have a replica. `own`: this node's row.
  std::vector<std::string> founders(time now, const replica_placement& placement, const node_row& own) const;
  /// Whether this node should bootstrap the cluster now.
  bool is_bootstrap_node(time now, const replica_placement& placement = {}, const node_row& own_row = {}) const;
  /// Addresses from which no node without a cluster has reported recently.
  std::vector<std::string> silent(time now) const;

 private:
  struct heard {
    bootstrap_status word;
    time at;
    node_row row;
  };
  bool is_there(const std::string& node, time now) const;

  const std::string node_;
  std::map<std::string, std::string> named_;  // address → node, or empty: not met yet
  std::map<std::string, heard> words_;
};

}  // namespace crema::cluster
