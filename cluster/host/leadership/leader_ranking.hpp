// Decides which nodes can lead a shard, and which nodes are the best choice. It considers their health
// (cluster/health/node_health_view.hpp), the version of the system definition that they run, their connections and the placement of
// replicas. It has no state and changes nothing. Part of shard_machine.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/host/context/shard_context.hpp"

namespace crema::cluster {

class leader_ranking {
 public:
  explicit leader_ranking(const shard_context& shard) : shard_(shard) {}

  /// Returns the node's worst defect that affects this shard, or nullopt if the node has no recent report.
  std::optional<defect> defect_of(const std::string& node) const;
  /// Whether `node` must leave leadership to the node `to`, because `to` is healthier and the defect of `node` is worse than a slow disk.
  bool must_transfer_leadership(const std::string& node, const std::string& to) const;
  /// Whether any voter is healthier than this node.
  bool has_healthier_voter() const;
  /// Whether `node` has a direct connection to every node to which this node has a direct connection.
  bool reaches_as_many(const std::string& node) const;

  // Call the following functions only on the leader.
  /// Returns the id of the node's replica if the node can become the leader, or else the reason why it cannot.
  result<replica_id> candidate(const std::string& node) const;
  /// The best successors, if this node must give up leadership.
  std::vector<replica_id> candidates() const;
  /// Returns the members of candidates() that are so much healthier than this node that it should transfer leadership to them.
  std::vector<replica_id> healthier_candidates() const;
  /// Whether `node` is fit for an optional leadership transfer, such as for load balancing: it can lead, has a recent health report, and is
  /// as well connected as this node.
  bool can_take_over(const std::string& node) const;
  /// Returns the node that should lead: the node that an operator has chosen, or else the first of the nodes that should have a replica.
  /// Returns an empty string if neither can lead now.
  std::string preferred_leader() const;

 private:
  bool is_healthier(const std::string& node, const std::string& than) const;

  const shard_context& shard_;
};

}  // namespace crema::cluster
