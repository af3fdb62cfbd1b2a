// The state machine's part in linearizable reads: it asks Raft or the leader for read indexes, answers other nodes, and keeps the lease.
#pragma once

#include <cstdint>

#include "cluster/host/reads/leader_lease.hpp"
#include "cluster/host/replication/metadata_publisher.hpp"
#include "cluster/host/shard_context.hpp"

namespace crema::cluster {

class read_coordinator {
 public:
  read_coordinator(const shard_context& shard, metadata_publisher& metadata) : shard_(shard), metadata_(metadata) {}

  /// Call it in each step. It resumes the reads that the state allows, and asks for the others. Returns true if it has asked Raft.
  bool advance();
  /// Raft has found a read index.
  void answer(const read_state& s);
  /// Another node asks for a read index.
  void receive(const actors::responder<read_index_response>& respond);
  /// Calls `go` in a later step, once a majority has confirmed the leader.
  void ask_majority(read_handler go);
  /// Answers in a later step.
  void check_leadership(input::leadership_check q);
  /// Asks a majority although no read waits, if `is_wanted` is set. That renews the lease, and the known age of the state.
  void refresh_if(std::atomic<bool>& is_wanted);

  /// Call it in each tick. A follower asks for a read index until it gets one, which only a confirmed leader gives. So it knows that the
  /// shard is current, and need not wait for the other shards after a failover.
  void seek_confirmation();

  /// As in leader_lease.
  std::int64_t lease_until_ms(std::uint64_t term) const { return lease_.until_ms(term); }
  /// Call it before another node is allowed to lead.
  void give_up_lease(std::uint64_t term);

 private:
  const shard_context& shard_;
  metadata_publisher& metadata_;
  leader_lease lease_;
};

}  // namespace crema::cluster
