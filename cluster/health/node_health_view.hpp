// One node's view of the health of all nodes, and the rule that follows from it (ADR 129). Start here.
//
// A degraded node transfers leadership to a healthier node, starts elections later than healthy nodes, and fails its readiness check.
// Health is always relative, so if all nodes are degraded, the least degraded node serves. The health of a node without a recent report is
// unknown, and such a node never counts as healthier.
//
// The rule never changes what a replica votes for or acknowledges, so it cannot affect Raft's safety. The view is a plain value that
// node_health_monitor publishes.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/health/node_health_report.hpp"

namespace crema::cluster {

struct node_health_view {
  std::string node;  ///< the name of the local node
  /// The local node's report, and the recent reports of the reachable nodes, by node name.
  std::map<std::string, node_health_report> reports = {};
  std::size_t nodes = 0;  ///< the number of nodes in the cluster
  std::chrono::milliseconds clock_offset_max{0};
  std::int64_t clock_offset_ms = 0;  ///< how far this node's clock is ahead of the clocks of most other nodes

  /// Returns the node's worst defect that affects any of `shards`, or nullopt if the node has no recent report.
  std::optional<defect> defect_of(const std::string& name, shard_bits shards) const;
  /// Whether the node `name` has a milder defect in `shards` than the node `than`. False if either node has no recent report.
  bool is_healthier(const std::string& name, const std::string& than, shard_bits shards) const;
  /// Whether this node should fail its readiness check, because a healthier node is ready to take the requests.
  bool defers_to_healthier_node() const;
  /// Whether other nodes confirm that `wall_ms` is about the right time. One of two conditions must hold:
  /// - A majority of the cluster agrees, counting this node.
  /// - At least one other node has reported, and all reports agree.
  bool confirms_time(std::int64_t wall_ms) const;
  /// Returns the candidate that leads the fewest shards, if it leads at least two fewer than this node, so that a transfer improves the
  /// balance. Otherwise returns an empty string.
  std::string less_loaded(const std::vector<std::string>& candidates) const;

  /// Returns one sentence for each defect of the node, with the worst defect first.
  std::vector<std::string> defects_of(const std::string& name) const;
  /// The defects and the warnings of all nodes.
  std::vector<std::string> problems() const;
};

}  // namespace crema::cluster
