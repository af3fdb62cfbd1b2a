// Handles the announcements of nodes (see node_announcer) and the membership changes that an operator requests. The rules for changing the
// members are in membership.hpp. Part of shard_machine.
#pragma once

#include <string>

#include "cluster/host/bootstrap/total_loss_detector.hpp"
#include "cluster/host/leadership/transfer_coordinator.hpp"

namespace crema::cluster {

class member_registrar {
 public:
  member_registrar(shard_context& shard, transfer_coordinator& transfers, read_coordinator& reads, metadata_publisher& metadata,
                   total_loss_detector& loss)
      : shard_(shard), transfers_(transfers), reads_(reads), metadata_(metadata), loss_(loss) {}

  /// Handles a node's request to join or leave the shard. The leader adds, promotes or removes the node, or tells it to rejoin as a new
  /// replica. A follower forwards the request to the leader.
  void handle_announcement(const announcement& a);
  /// Executes an operator's request to remove, drain or add a node, or to make it the leader. Rejects the request unless this node leads.
  void change(input::change c);
  /// On the leader, removes replicas that are no longer needed, and nodes that have been unreachable for too long. Call it periodically.
  void prune();

 private:
  shard_context& shard_;
  transfer_coordinator& transfers_;
  read_coordinator& reads_;
  metadata_publisher& metadata_;
  total_loss_detector& loss_;
  std::string last_rejected_node_;  // the last node that could not join, so that its error is logged only once
};

}  // namespace crema::cluster
