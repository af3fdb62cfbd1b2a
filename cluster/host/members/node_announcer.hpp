// Announces this node to a shard's leader.
//
// A non-member announces itself until the leader adds it: first as a learner, then as a voter once it has caught up. A node that was
// removed while offline hears from no leader, so it also announces itself, and is told to rejoin as a new replica.
#pragma once

#include "cluster/host/members/member_registrar.hpp"

namespace crema::cluster {

class node_announcer {
 public:
  node_announcer(shard_context& shard, member_registrar& registrar) : shard_(shard), registrar_(registrar) {}

  /// Call it periodically. A voter that knows its leader sends nothing, unless it asks to be removed with `is_leaving`.
  void announce(bool is_leaving);
  /// This node neither has nor needs a replica, and the leader knows it. So its announcements can be rare.
  bool only_needs_metadata() const;
  /// This node has no replica, and its readers wait for events without the leader's knowing. So it should announce itself at once.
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
