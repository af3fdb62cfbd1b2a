// A sharded system in which every step crosses shards (people_who_call.hpp). Nodes are killed, and connections lose, duplicate and delay
// messages. Occasionally a backup is restored into a different number of shards. A shard is one in-memory store, or replicas on several
// nodes (faulty_cluster.hpp).
//
// Invariants:
// - Each call is received exactly once, in its caller's order, and the caller is thanked exactly once.
// - Each transaction is recorded whole or not at all, and no ask is carried out twice.
// - No effect precedes its cause, in the merged events of all shards or in a view.
// - No acknowledged change is lost.
// - With replicas: a reader of the merged events, which moves from node to node, gets each event once and in order.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <crema/placement.hpp>
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// A deliberate bug that the simulation must detect.
enum class shards_canary : std::uint8_t {
  forget_arrivals,        ///< a restarted node forgets which messages it received from other shards
  send_before_durable,    ///< a message is sent before its record is durable
  back_up_without_cut,    ///< each shard is backed up as of the time of its own copy
  hold_lease_too_long,    ///< clusters only: a leader's clock is eight times as slow as its lease allows
  lose_commit_decisions,  ///< a new leader does not know the commit decisions that other shards have not confirmed
  // Without replicas only
  abort_on_timeout,        ///< a participant drops an intent whose coordinator has been silent for a while
  reply_before_commit,     ///< a participant replies before its intent is durable
  accept_old_asks,         ///< a restarted participant accepts an ask that was sent to its predecessor
  project_without_causes,  ///< a view orders the records of several shards by their times alone
};
inline const std::map<std::string, shards_canary> shards_canaries{{"forget-arrivals", shards_canary::forget_arrivals},
                                                                  {"send-before-durable", shards_canary::send_before_durable},
                                                                  {"back-up-without-cut", shards_canary::back_up_without_cut},
                                                                  {"hold-lease-too-long", shards_canary::hold_lease_too_long},
                                                                  {"lose-commit-decisions", shards_canary::lose_commit_decisions},
                                                                  {"abort-on-timeout", shards_canary::abort_on_timeout},
                                                                  {"reply-before-commit", shards_canary::reply_before_commit},
                                                                  {"accept-old-asks", shards_canary::accept_old_asks},
                                                                  {"project-without-causes", shards_canary::project_without_causes}};

struct shards_plan {
  std::uint64_t seed = 1;
  shard_id shards = 3;
  std::size_t nodes = 1;  ///< 1: no replicas; else at least 3
  std::optional<shards_canary> broken = {};
};

struct shards_run {
  violations found;
  std::uint64_t calls = 0, kills = 0, lost = 0, doubled = 0, restored = 0, crossing = 0, dropped = 0;
  std::uint64_t transactions = 0;                                             ///< that were answered before the faults ended
  std::uint64_t leased_reads = 0, moves = 0, power_cuts = 0, lost_disks = 0;  ///< clusters only; moves: during faults
};

/// Adds its violations and counts to `out`.
void run_shards(const shards_plan& plan, shards_run& out);

}  // namespace crema::sim
