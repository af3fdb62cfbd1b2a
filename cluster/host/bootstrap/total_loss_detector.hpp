// Detects that all nodes of a microservice have lost the data of one of its shards. The shard then starts empty if it contains only views,
// which can be rebuilt, or if an operator has accepted the loss. Otherwise the node stops. A microservice's node with an empty directory
// also stops if no node has the data of the coordination shard. Part of shard_machine.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/host/bootstrap/shard_bootstrapper.hpp"
#include "cluster/host/context/shard_context.hpp"

namespace crema::cluster {

class total_loss_detector {
 public:
  explicit total_loss_detector(shard_context& shard) : shard_(shard) {}

  /// Records the sender as a node that may have a replica.
  void observe(const bootstrap_message& m);
  /// Records whether the announced node has data of this shard.
  void observe(const announcement& a);
  /// Checks whether all replicas of the shard have lost their data. Call it periodically. Throws storage::not_current() if the node must
  /// stop because of that loss.
  void check(const shard_bootstrapper& bootstrapper);

 private:
  std::vector<std::string> possible_holders(const shard_bootstrapper& bootstrapper) const;

  shard_context& shard_;
  // For each node that may have a replica, when it last reported that it has no data of this shard. The time is zero if the node has data,
  // or has not reported yet.
  std::map<std::string, instant> empty_nodes_;
  std::optional<instant> seems_lost_since_;
  // Whether an operator has accepted the loss of all replicas, so that the shard may start empty. Cleared as soon as any replica turns out
  // to have data.
  bool begins_empty_ = shard_.settings.begins_empty;
};

}  // namespace crema::cluster
