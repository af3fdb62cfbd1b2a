// An idle shard sends no heartbeats of its own, and takes a step only with those of its node (docs/adr/0151).
//
// A node's heartbeat names the term and the last index of each replica that is idle there (fitness_report). To a follower, that of its
// leader counts as a Raft heartbeat. A leader sends none while those of all members come. If one is missing, Raft's own timers go on.
//
// Raft's heartbeats go only to members, but those of a node go to all nodes. So one counts only for a replica that has applied everything
// that the sender has, and thereby every change of the members. Any other replica hears from its leader through Raft or not at all, just as
// in a busy shard. A leader is idle only while the members are those of the placement.
//
// A node's heartbeat commits nothing and grants no lease. So it can only delay an election.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/host/leadership/transfer_coordinator.hpp"

namespace crema::cluster {

class quiescence {
 public:
  quiescence(shard_context& shard, const transfer_coordinator& transfers) : shard_(shard), transfers_(transfers) {}

  /// Lets the nodes' heartbeats stand in for these ticks, if they can. Call it before the step's inputs, which may reset Raft's timer.
  void pass_ticks(std::uint32_t ticks) { is_quiescent_ = skip_ticks(ticks); }
  /// False: Raft must take the last tick itself.
  bool is_quiescent() const noexcept { return is_quiescent_; }
  /// Tells the node what its heartbeat is to say of this replica. Call it in each step.
  void update_signs();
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
  bool has_placed_members_ = false;     // as of …
  std::uint64_t checked_revision_ = 0;  // … this revision of the status
};

}  // namespace crema::cluster
