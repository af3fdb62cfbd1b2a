// Announces this node to a shard's leader. Part of shard_machine.
//
// A node that is not a voter announces itself until the leader has added it: first as a learner, and then, once it has caught up, as a
// voter. A node that was removed while it was offline receives nothing from any leader. So a node without a leader also announces itself,
// and the leader then tells it to rejoin as a new replica.
#pragma once

#include "cluster/host/members/member_registrar.hpp"

namespace crema::cluster {

class node_announcer {
 public:
  node_announcer(shard_context& shard, member_registrar& registrar) : shard_(shard), registrar_(registrar) {}

  /// Asks the leader to add this node to the shard, or to remove it if `is_leaving` is set. Call it periodically. A voter that knows its
  /// leader and is not leaving sends nothing.
  void announce(bool is_leaving);
  /// Whether this node neither has nor needs a replica, and the leader knows that. The node can then announce itself less often.
  bool only_needs_metadata() const;
  /// Whether this node must tell the leader now that local clients are waiting for events. Only a node without a replica does that, so that
  /// the leader notifies it of each commit.
  bool has_unannounced_watch() const {
    return shard_.replica.leader_metadata() && announced_watching_at_ + heartbeat_interval * 4 < shard_.now && is_watching();
  }

 private:
  bool is_watching() const;

  shard_context& shard_;
  member_registrar& registrar_;
  instant announced_watching_at_ = instant::min();
};

}  // namespace crema::cluster
