// Which nodes can lead a shard, and which are better at it: by their fitness (cluster/fitness/fitness_view.hpp), their declaration, their
// connections and the placement. It has no state, and changes nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/host/shard_context.hpp"

namespace crema::cluster {

class leader_ranking {
 public:
  explicit leader_ranking(const shard_context& shard) : shard_(shard) {}

  /// The node's worst defect in this shard. Nothing: it has not reported.
  std::optional<defect> defect_of(const std::string& node) const;
  /// Whether `node` is so much less fit than `to` that it must not lead in its place.
  bool must_give_way(const std::string& node, const std::string& to) const;
  /// Than this node.
  bool has_fitter_voter() const;
  /// Whether the node has a connection to each node that this node has one to.
  bool reaches_as_many(const std::string& node) const;

  // Leader only:
  /// The node's replica, or why leadership cannot go there.
  result<replica_id> candidate(const std::string& node) const;
  /// The best successors, if this node must give up leadership.
  std::vector<replica_id> candidates() const;
  /// Those of candidates() that are a reason to give it up.
  std::vector<replica_id> fitter_candidates() const;
  /// Whether the node is a candidate for a transfer that only improves the balance.
  bool can_take_over(const std::string& node) const;
  /// The operator's choice, or else the first node of the placement. Empty: neither can lead now.
  std::string preferred_leader() const;

 private:
  bool is_fitter(const std::string& node, const std::string& than) const;

  const shard_context& shard_;
};

}  // namespace crema::cluster
