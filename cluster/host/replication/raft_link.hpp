// Carries Raft's messages and snapshots between the local replica and the other nodes. Part of shard_machine.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

#include "cluster/host/context/shard_context.hpp"
#include "cluster/host/replication/leader_pacing.hpp"

namespace crema::cluster {

class raft_link {
 public:
  raft_link(shard_context& shard, leader_pacing& pacing) : shard_(shard), pacing_(pacing) {}

  /// Sends a Raft message, or starts the transfer of the snapshot that it offers. A busy leader delays small messages; see leader_pacing.
  void send(const outgoing& o);
  /// Sends the delayed messages if they are due. Call it after the replica has advanced.
  void end_round() {
    pacing_.end_round();
    if (shard_.now >= pacing_.notices_due_at()) send_notices();
  }
  /// The number of calls of send() so far.
  std::uint64_t sent() const noexcept { return sent_; }
  /// Passes a Raft message from another node to the replica. Throws decode_error.
  void receive(const std::string& node, std::string_view message);
  /// Handles the Raft message that offers a snapshot. The sender sends it after the snapshot's file has arrived. Throws decode_error.
  void receive_offer(const std::string& node, std::string_view message, bool has_actors);
  /// Stores a received snapshot file until the Raft message that offers this snapshot arrives.
  void keep_snapshot(const std::filesystem::path& file) const;
  /// Handles the end of a snapshot's transfer. If the file has arrived, sends the offer to the receiver. Reports the result to Raft.
  void finish_snapshot(input::snapshot_sent s);

 private:
  envelope open(const std::string& node, std::string_view message);
  void send_notices();

  shard_context& shard_;
  leader_pacing& pacing_;
  std::uint64_t sent_ = 0;
};

}  // namespace crema::cluster
