// Shards of a system whose every policy leads to another one: nodes that are killed, links between them that lose, double and delay, and
// now and then a backup of all that is restored into another number of shards. A shard is one store in memory, or replicas on
// several nodes (faulty_cluster.hpp).
//
// What must hold: whoever was called has heard it once, and each caller's calls in their order; the caller has his thanks once; no effect
// comes before its cause in the events of all shards; what was answered is there.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <crema/placement.hpp>
#include "testkit/sim/violations.hpp"

namespace crema::sim {

/// A rule that is broken on purpose, and must be found.
enum class shards_canary : std::uint8_t {
  forget_arrivals,      ///< a node that starts does not know how far other shards had come
  send_before_durable,  ///< a message leaves before its record is sure to stay
  back_up_without_cut,  ///< of each shard, a backup has all that came until it was copied
  hold_lease_too_long,  ///< of several nodes: a leader's clock is eight times as slow as its lease allows
};
inline const std::map<std::string, shards_canary> shards_canaries{{"forget-arrivals", shards_canary::forget_arrivals},
                                                                  {"send-before-durable", shards_canary::send_before_durable},
                                                                  {"back-up-without-cut", shards_canary::back_up_without_cut},
                                                                  {"hold-lease-too-long", shards_canary::hold_lease_too_long}};

struct shards_plan {
  std::uint64_t seed = 1;
  shard_id shards = 3;
  std::size_t nodes = 1;  ///< 1: no replicas; else at least 3
  std::optional<shards_canary> broken = {};
};

struct shards_run {
  violations found;
  std::uint64_t calls = 0, kills = 0, lost = 0, doubled = 0, restored = 0;
  std::uint64_t leased_reads = 0, moves = 0, power_cuts = 0, lost_disks = 0;  ///< of several nodes; moves: while faults strike
};

/// Adds its findings and counts to `out`.
void run_shards(const shards_plan& plan, shards_run& out);

}  // namespace crema::sim
