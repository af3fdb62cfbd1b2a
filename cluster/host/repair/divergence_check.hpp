// Runs the comparison of a shard's replicas (state_comparison.hpp), and marks those as damaged that differ from the majority.
#pragma once

#include <string_view>

#include "cluster/host/repair/state_comparison.hpp"
#include "cluster/host/shard_context.hpp"

namespace crema::cluster {

class divergence_check {
 public:
  divergence_check(shard_context& shard, state_comparison& comparison) : shard_(shard), comparison_(comparison) {}

  /// The state has these changes, and no later ones. Hashes a piece if they ask for that.
  void on_applied(std::string_view changes);
  /// Call it periodically. A node that `leads` compares the reported digests, and asks for the next piece.
  void compare(bool leads);

 private:
  shard_context& shard_;
  state_comparison& comparison_;
};

}  // namespace crema::cluster
