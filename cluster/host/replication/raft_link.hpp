// Carries Raft's messages and snapshots between the local replica and the other nodes.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

#include "cluster/host/replication/leader_pacing.hpp"
#include "cluster/host/shard_context.hpp"

namespace crema::cluster {

class raft_link {
 public:
  raft_link(shard_context& shard, leader_pacing& pacing) : shard_(shard), pacing_(pacing) {}

  /// A busy leader holds small messages back (leader_pacing).
  void send(const outgoing& o);
  /// Call it after the replica has advanced. It sends the held messages if they are due.
  void end_round() {
    pacing_.end_round();
    if (shard_.now >= pacing_.notices_due_at()) send_notices();
  }
  /// The number of calls of send() so far.
  std::uint64_t sent() const noexcept { return sent_; }
  /// Throws decode_error.
  void receive(const std::string& node, std::string_view message);
  /// The message that follows a snapshot. Throws decode_error.
  void receive_offer(const std::string& node, std::string_view message, bool has_actors);
  /// Keeps a received snapshot until its offer arrives.
  void keep_snapshot(const std::filesystem::path& file) const;
  /// Sends the offer of a snapshot that has arrived, and tells Raft the result.
  void finish_snapshot(input::snapshot_sent s);

 private:
  envelope open(const std::string& node, std::string_view message);
  void send_notices();

  shard_context& shard_;
  leader_pacing& pacing_;
  std::uint64_t sent_ = 0;
};

}  // namespace crema::cluster
