// Acts on the announcements of nodes (node_announcer), and on an operator's changes. membership.hpp has the rules by which members change.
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

  /// The leader adds, promotes or removes the node, or tells it to rejoin as a new replica. A follower forwards the announcement.
  void consider(const announcement& a);
  /// Refuses unless this node leads.
  void change(input::change c);
  /// Call it periodically. The leader removes replicas that are not needed, and nodes that have been silent for too long.
  void prune();

 private:
  shard_context& shard_;
  transfer_coordinator& transfers_;
  read_coordinator& reads_;
  metadata_publisher& metadata_;
  total_loss_detector& loss_;
  std::string last_refused_node_;  // the last node that could not join
};

}  // namespace crema::cluster
