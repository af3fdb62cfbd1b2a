// Repairs damaged replicas. The leader sends a copy of its state, and the damaged replica mends that copy and puts it in place of its own.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "cluster/host/leadership/leader_ranking.hpp"
#include "cluster/host/repair/state_comparison.hpp"

namespace crema::cluster {

class replica_repair {
 public:
  replica_repair(shard_context& shard, const leader_ranking& ranking, state_comparison& comparison)
      : shard_(shard), ranking_(ranking), comparison_(comparison) {}

  /// Tells the node's fitness monitor how this replica is. Call it at each tick, because ticks are rare on a slow disk.
  void update_signs();

  /// Call it periodically. A node that `leads` sends copies to the replicas that ask for one.
  void send_copies(bool leads);
  /// Sends the offer of a copy that has arrived.
  void finish_copy(const input::repair_sent& s);

  /// This replica is damaged, and a copy from the leader could help.
  bool asks_for_repair() const;
  void receive(const repair_offer& offer) { repair_offer_ = offer; }
  /// A copy has arrived, and waits for advance().
  bool has_offer() const noexcept { return repair_offer_.has_value(); }
  /// Call it at each tick, unless there are actors: those that are stopping still write to the current state.
  void advance();
  /// The leader says that this replica's data do not count. The replica is repaired, or comes back as a new one.
  void reset(const replica_reset& r, bool has_actors);

 private:
  struct repair_progress {
    std::uint64_t least = 0;  // the damaged replica retains its log from here
    instant retries_at = {};
  };

  shard_context& shard_;
  const leader_ranking& ranking_;
  state_comparison& comparison_;
  std::map<replica_id, repair_progress> repairs_;  // of other replicas, while this one leads
  std::optional<repair_offer> repair_offer_;       // for this replica, until it has reached the index and mended the copy
  std::uint64_t unrepaired_in_term_ = 0;           // the copy of this term's leader could not be mended
};

}  // namespace crema::cluster
