// The part of shard_machine that serves linearizable reads. It requests read indexes from Raft or from the leader, answers the requests of
// other nodes, and maintains the leader's lease.
#pragma once

#include <cstdint>

#include "cluster/host/context/shard_context.hpp"
#include "cluster/host/reads/leader_lease.hpp"
#include "cluster/host/replication/metadata_publisher.hpp"

namespace crema::cluster {

class read_coordinator {
 public:
  read_coordinator(const shard_context& shard, metadata_publisher& metadata) : shard_(shard), metadata_(metadata) {}

  /// Resumes the reads for which the state is recent enough, and requests a read index for the new reads. Call it in each step. Returns
  /// true if it has passed a request to Raft.
  bool advance();
  /// Handles a read index that Raft has confirmed.
  void answer(const read_state& s);
  /// Handles another node's request for a read index.
  void receive(const actors::responder<read_index_response>& respond);
  /// Calls `resume` in a later step, once a majority has confirmed the leader.
  void ask_majority(read_handler resume);
  /// Asks a majority whether this node still leads in the given term. Calls `q.done` in a later step.
  void check_leadership(input::leadership_check q);
  /// If `is_wanted` is set, clears it and asks a majority for a read index, even though no read is waiting. The response renews the
  /// leader's lease, and shows how far the local state lags.
  void refresh_if(std::atomic<bool>& is_wanted);

  /// After a start, reads wait for the confirmation that the shard's data were not reverted to an older state (see unconfirmed_reads). This
  /// function gets that confirmation on a follower. Call it at each tick.
  ///
  /// The follower requests a read index until the leader responds. The leader responds only after the other shards have confirmed this
  /// shard's data, so the response serves as the confirmation. If the follower later becomes the leader, it need not wait for a
  /// confirmation again.
  void seek_confirmation();

  /// The end of the lease in `term`; see leader_lease::until_ms().
  std::int64_t lease_until_ms(std::uint64_t term) const { return lease_.until_ms(term); }
  /// Ends the lease for the rest of `term`. Call it before another node is allowed to lead.
  void give_up_lease(std::uint64_t term);

 private:
  const shard_context& shard_;
  metadata_publisher& metadata_;
  leader_lease lease_;
};

}  // namespace crema::cluster
