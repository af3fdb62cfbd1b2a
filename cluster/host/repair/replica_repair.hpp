// Repairs damaged replicas. The leader sends a copy of its state. The damaged replica verifies the copy, fills in any damaged entries from
// its own data, and then replaces its state by the copy. Part of shard_machine.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "cluster/host/leadership/leader_ranking.hpp"
#include "cluster/host/state/state_comparison.hpp"

namespace crema::cluster {

class replica_repair {
 public:
  replica_repair(shard_context& shard, const leader_ranking& ranking, state_comparison& comparison)
      : shard_(shard), ranking_(ranking), comparison_(comparison) {}

  /// Updates the flags from which node_health_monitor learns the condition of this replica. Call it at each tick and not only during the
  /// periodic maintenance, because a slow disk makes ticks rare.
  void update_flags();

  /// If this node `leads`, sends a copy of its state to each replica that asks for a repair. Call it periodically.
  void send_copies(bool leads);
  /// Handles the end of sending a copy of the state to a damaged replica. If the copy has arrived, sends the repair_offer that tells the
  /// replica to use it.
  void finish_copy(const input::repair_sent& s);

  /// Whether this replica is damaged, and a copy from the leader could repair it.
  bool asks_for_repair() const;
  void receive(const repair_offer& offer) { repair_offer_ = offer; }
  /// Whether a copy of the leader's state has arrived to repair this replica, and waits for advance().
  bool has_offer() const noexcept { return repair_offer_.has_value(); }
  /// Continues to repair this replica from a copy of the leader's state. Call it at each tick, but not while there are actors, because
  /// actors that are stopping still write to the current state.
  void advance();
  /// Handles the leader's message that this replica's data must no longer be used. A replica that differs from the majority is marked as
  /// damaged, and repaired later. A replica that was removed or has moved is replaced by an empty replica with a new id.
  void reset(const replica_reset& r, bool has_actors);

 private:
  struct repair_progress {
    // The lowest log index that the copy of the leader's state may have. The damaged replica retains its log from this index onwards.
    std::uint64_t least = 0;
    instant retries_at = {};
  };

  shard_context& shard_;
  const leader_ranking& ranking_;
  state_comparison& comparison_;
  std::map<replica_id, repair_progress> repairs_;  // the repairs of other replicas, while this node leads
  // The leader's notice that a copy of its state has arrived here. It is kept until this replica has applied the copy's log index, and has
  // verified the copy.
  std::optional<repair_offer> repair_offer_;
  std::uint64_t unrepaired_in_term_ = 0;  // the latest term in which the leader sent a copy of its state that had unrepairable damage
};

}  // namespace crema::cluster
