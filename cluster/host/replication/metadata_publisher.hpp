// The leader sends the shard's metadata to the nodes that have no vote in it (replica_slot.hpp).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster/host/replication/leader_pacing.hpp"
#include "cluster/host/shard_context.hpp"

namespace crema::cluster {

class metadata_publisher {
 public:
  metadata_publisher(const shard_context& shard, leader_pacing& pacing) : shard_(shard), pacing_(pacing) {}

  /// Call it at the end of each step. It sends what is due.
  void broadcast();
  /// Does nothing unless this node leads.
  void send_to(const std::string& node);
  /// The node wants the metadata after each commit, for a while. Returns false if it only renews its watch.
  bool watch(const std::string& node);

 private:
  const shard_context& shard_;
  leader_pacing& pacing_;
  std::optional<shard_metadata> broadcast_;  // the last that all nodes were sent
  instant broadcast_at_;
  std::map<std::string, instant> watched_until_;  // by node
};

}  // namespace crema::cluster
