// Starts the leadership transfers that nobody has asked for: to a fitter node, to the preferred one, or to one with less load.
#pragma once

#include <string>

#include "cluster/host/leadership/transfer_coordinator.hpp"

namespace crema::cluster {

/// It has no state. Each function does nothing unless this node leads, and no transfer is under way.
class leader_balancer {
 public:
  leader_balancer(const shard_context& shard, const leader_ranking& ranking, transfer_coordinator& transfers)
      : shard_(shard), ranking_(ranking), transfers_(transfers) {}

  /// Applies the fitness rule (cluster/fitness/fitness_view.hpp).
  void yield_to_fitter_node();
  /// A copy of the state has not reached the node.
  void yield_to_relay_of(const std::string& node);
  /// Hands over a spare shard.
  void yield_to_added_microservice();
  /// Follows drains, the placement and the load. `acts_since`: when the actors were started here.
  void rebalance(instant acts_since);

 private:
  bool may_yield() const { return transfers_.keeps_leadership() && !transfers_.is_under_way(); }
  void yield_to_placed_node();

  const shard_context& shard_;
  const leader_ranking& ranking_;
  transfer_coordinator& transfers_;
};

}  // namespace crema::cluster
