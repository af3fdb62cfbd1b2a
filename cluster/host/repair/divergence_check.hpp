// Runs the comparison of a shard's replicas (state_comparison.hpp), and marks each replica that differs from the majority as damaged. Part
// of shard_machine.
#pragma once

#include <string_view>

#include "cluster/host/context/shard_context.hpp"
#include "cluster/host/state/state_comparison.hpp"

namespace crema::cluster {

class divergence_check {
 public:
  divergence_check(shard_context& shard, state_comparison& comparison) : shard_(shard), comparison_(comparison) {}

  /// Call it right after `changes` were applied to the state, before any later entry. If the changes request a digest, it hashes the
  /// requested chunk of the state.
  void on_applied(std::string_view changes);
  /// If this node `leads`, compares the digests that the replicas have reported, and requests the digest of the next chunk. Call it
  /// periodically.
  void compare(bool leads);

 private:
  shard_context& shard_;
  state_comparison& comparison_;
};

}  // namespace crema::cluster
