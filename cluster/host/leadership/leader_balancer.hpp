// Starts automatic leadership transfers: to a healthier node, to the preferred leader, or to a node that leads fewer shards. Part of
// shard_machine.
#pragma once

#include <string>

#include "cluster/host/leadership/transfer_coordinator.hpp"

namespace crema::cluster {

/// This class has no state. Its functions do nothing unless this node leads and no transfer is in progress.
class leader_balancer {
 public:
  leader_balancer(const shard_context& shard, const leader_ranking& ranking, transfer_coordinator& transfers)
      : shard_(shard), ranking_(ranking), transfers_(transfers) {}

  /// Transfers leadership if this node is degraded and a healthier node can take over (see cluster/health/node_health_view.hpp).
  void yield_to_healthier_node();
  /// Call it when a snapshot could not be sent to `node`. Snapshots need a direct connection. So if `node` is reachable only through a
  /// relay, this transfers leadership to a voter that is directly connected to `node`.
  void yield_to_relay_of(const std::string& node);
  /// If this shard was reserved for a future microservice, and that microservice has now been added, transfers leadership to one of its
  /// nodes.
  void yield_to_added_microservice();
  /// Transfers leadership if this node is drained, is not the preferred leader, or leads more shards than another node. `actors_started_at`
  /// is when the actors were started on this node.
  void rebalance(instant actors_started_at);

 private:
  bool may_yield() const { return transfers_.keeps_leadership() && !transfers_.is_under_way(); }
  void yield_to_placed_node();

  const shard_context& shard_;
  const leader_ranking& ranking_;
  transfer_coordinator& transfers_;
};

}  // namespace crema::cluster
