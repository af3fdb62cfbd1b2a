// Decides when a shard's actors may run on this node, and tracks whether they are still running. actor_runner starts and stops them. Part
// of shard_machine.
//
// A leader stores its declaration (the definition of the system in its program) before its actors start. During a rolling upgrade, a node
// with a different declaration therefore transfers leadership instead of starting actors, as long as a voter with the stored declaration is
// running (ADR 93).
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

  /// Decides whether the actors may run on this node, and records that in the field `lead` of the shard's status. Call it before the status
  /// is published. `is_forming` is true while a new shard still waits for its initial voters.
  void update(bool is_forming);
  void receive(const input::actors_ended& e);
  void receive(input::actors_failed f);
  /// Throws std::runtime_error if the actors have failed, and this node still leads. Call it after the shard's status is published.
  void check_failure();

  /// True from the step that allows the actors to start until they have stopped. During that time, they may write to the state.
  bool has_actors() const noexcept { return has_actors_; }
  /// Whether the actors have failed, and check_failure() is waiting for another node to take over.
  bool has_failure() const noexcept { return failure_.has_value(); }
  /// When the shard's leadership state (`lead` in its status) last changed.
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
  std::optional<instant> withholds_since_;  // since when withholds_actors() has been delaying the start of the actors
  std::uint64_t deferring_term_ = 0;        // the latest term in which this node was elected
  instant defers_until_;                    // until when this node waits for a node that runs the stored system definition to take over
};

}  // namespace crema::cluster
