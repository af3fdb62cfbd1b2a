// Decides when a shard's actors run on this node, and knows whether they still do. actor_runner starts and ends them.
//
// A leader stores its declaration before its actors start. So a node whose declaration differs from the stored one transfers leadership, as
// long as a voter with the stored one is up (ADR 93).
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>

#include "cluster/host/leadership/transfer_coordinator.hpp"

namespace crema::cluster {

class actor_permit {
 public:
  actor_permit(shard_context& shard, const leader_ranking& ranking, transfer_coordinator& transfers)
      : shard_(shard), ranking_(ranking), transfers_(transfers) {}

  /// Call it before the status is published. It sets the status's `lead`. `is_forming`: as in shard_founder.
  void update(bool is_forming);
  void receive(const input::actors_ended& e);
  void receive(input::actors_failed f);
  /// Call it after the status is published. Throws std::runtime_error if the actors have failed, and this node still leads.
  void check_failure();

  /// From the step that asks for the actors until they have ended. Until then, they may write to the state.
  bool has_actors() const noexcept { return has_actors_; }
  /// check_failure() waits for another node to take over.
  bool has_failure() const noexcept { return failure_.has_value(); }
  /// When the status's `lead` has last changed.
  instant changed_at() const noexcept { return changed_at_; }

 private:
  bool defers_to_stored_declaration();
  bool withholds_actors();

  shard_context& shard_;
  const leader_ranking& ranking_;
  transfer_coordinator& transfers_;
  bool has_actors_ = false;
  std::optional<input::actors_failed> failure_;
  instant changed_at_, failed_at_;
  std::optional<instant> withholds_since_;  // its actors could have started
  std::uint64_t deferring_term_ = 0;        // the last one in which this node was elected …
  instant defers_until_;                    // … and how long it leaves leadership to a node of the stored declaration
};

}  // namespace crema::cluster
