// A shard's replicas in virtual time: consensus over faulty connections and disks, with clients that write and read. A run is a function of
// its seed and canary.
//
// Invariants:
// - Each term has at most one leader, and every replica applies the same entries in the same order.
// - Acknowledged writes are never lost, and keep the order of their acknowledgements.
// - A read sees every write that was acknowledged before it.
// - Writes resume once the faults end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace crema::testing {

/// A deliberate bug that the simulation must detect.
enum class shard_canary : std::uint8_t {
  acknowledge_before_sync,  ///< a replica acknowledges entries that are not durable yet
  vote_after_amnesia,       ///< a replica keeps its identity after its disk is replaced
};

struct shard_run {
  std::string fault;        ///< the violated invariant, if any
  std::uint64_t trace = 0;  ///< a hash of the whole run
  std::uint64_t acknowledged = 0, reads = 0, elections = 0, installed = 0, fetched = 0, replaced = 0;
};

shard_run run_shard(std::uint64_t seed, std::size_t replicas, std::optional<shard_canary> broken = std::nullopt);

}  // namespace crema::testing
