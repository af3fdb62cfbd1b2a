// Notices that all nodes of a microservice have lost its shard's data. The shard then begins empty if it has only views, or if an operator
// has accepted the loss. Otherwise the node stops. So does an empty node of a microservice if no node has the coordination shard.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/host/bootstrap/shard_founder.hpp"
#include "cluster/host/shard_context.hpp"

namespace crema::cluster {

class total_loss_detector {
 public:
  explicit total_loss_detector(shard_context& shard) : shard_(shard) {}

  /// Notes a node that may have a replica.
  void hear(const bootstrap_message& m);
  /// Notes whether the node has data.
  void hear(const announcement& a);
  /// Call it periodically. Throws not_current() if the node must stop.
  void check(const shard_founder& founder);

 private:
  std::vector<std::string> possible_holders(const shard_founder& founder) const;

  shard_context& shard_;
  std::map<std::string, instant> empty_nodes_;  // that may have a replica: when each last said that it has no data
  std::optional<instant> seems_lost_since_;
  bool begins_empty_ = shard_.settings.begins_empty;  // until any replica turns out to have data
};

}  // namespace crema::cluster
