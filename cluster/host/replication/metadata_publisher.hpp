// On the leader, sends the shard's metadata to the nodes that are not voters of the shard (see replica_slot.hpp). Part of shard_machine.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster/host/context/shard_context.hpp"
#include "cluster/host/replication/leader_pacing.hpp"

namespace crema::cluster {

class metadata_publisher {
 public:
  metadata_publisher(const shard_context& shard, leader_pacing& pacing) : shard_(shard), pacing_(pacing) {}

  /// Sends the metadata that are due. Call it at the end of each step.
  void broadcast();
  /// Sends the current metadata to one node at once. Does nothing unless this node leads.
  void send_to(const std::string& node);
  /// Registers that the node wants the metadata after each commit, for a limited time. Returns true if the watch is new, and false if the
  /// node has only renewed it.
  bool watch(const std::string& node);

 private:
  const shard_context& shard_;
  leader_pacing& pacing_;
  std::optional<shard_metadata> broadcast_;  // the metadata that were last sent to all nodes
  instant broadcast_at_;
  std::map<std::string, instant> watched_until_;  // when the watch of each node expires
};

}  // namespace crema::cluster
