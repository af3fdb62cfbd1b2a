// Lets an idle shard stop sending Raft heartbeats, so that many idle shards cost little. Such a shard is quiescent: it relies on the
// heartbeat of its node, and takes a step only at the interval of that heartbeat (ADR 151). Part of shard_machine.
//
// A node heartbeat (node_health_report) lists the term and the last index of each idle replica on the node. A follower treats the node
// heartbeat of its leader as a Raft heartbeat. A leader sends no Raft heartbeats as long as node heartbeats arrive from all members. If a
// node heartbeat is missing, Raft's own timers resume.
//
// Raft heartbeats go only to members, but node heartbeats go to all nodes, including nodes that were removed from the shard. So a replica
// accepts a node heartbeat only if it has applied every entry that the sender has, and thus every membership change. Any other replica
// depends on Raft's messages alone, just as in a busy shard. A leader counts as idle only while the members match the placement.
//
// A node heartbeat commits nothing and grants no lease. At worst, it delays an election.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/host/leadership/transfer_coordinator.hpp"

namespace crema::cluster {

class quiescence {
 public:
  quiescence(shard_context& shard, const transfer_coordinator& transfers) : shard_(shard), transfers_(transfers) {}

  /// Advances Raft's time by `ticks` without sending Raft heartbeats, if the shard is idle and the heartbeats between the nodes can replace
  /// them. Call it before handling any input, because an input may reset Raft's election timer.
  void pass_ticks(std::uint32_t ticks) { is_quiescent_ = skip_ticks(ticks); }
  /// Whether the last pass_ticks() has skipped all of its ticks. If not, the caller must run the last tick as a normal Raft tick.
  bool is_quiescent() const noexcept { return is_quiescent_; }
  /// Updates whether this replica is idle, and at which log index, for the node's next heartbeat. Call it in each step.
  void update_flags();
  /// Whether Raft needs no tick before the node's next heartbeat.
  bool may_sleep() const;

 private:
  bool is_idle() const;
  void check_members();
  std::optional<instant> heartbeat_of(replica_id id) const;
  bool skip_ticks(std::uint32_t ticks);

  shard_context& shard_;
  const transfer_coordinator& transfers_;
  bool is_quiescent_ = false;
  bool has_placed_members_ = false;     // whether the Raft members are exactly the nodes that should have a replica
  std::uint64_t checked_revision_ = 0;  // the status revision for which `has_placed_members_` was computed
};

}  // namespace crema::cluster
