// Many runs: which seeds of which systems, what is told of them, and what becomes of the first that fails.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "testkit/sim/simulation.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::sim {

struct campaign {
  std::string system;  ///< empty: the seeds take the systems in turn
  std::uint64_t first = 1, last = 1000;
  std::int64_t minutes = 0;          ///< > 0: goes on beyond `last` until they are over
  std::uint64_t twice_one_in = 10;   ///< so many runs are made twice, and must come to the same hash
  std::optional<fault_list> faults;  ///< instead of those that a seed draws
  std::optional<canary> broken;
  bool on_files = false;         ///< all runs; else one in some
  std::size_t nodes = 1;         ///< of a cluster, all runs
  bool payments = false;         ///< the systems that can have a payment provider, with one, and with faults of services
  shard_id shards = 0;           ///< > 0: of one node with payments; else of the system whose every message crosses them (shards.hpp)
  std::string broken_in_shards;  ///< one of shards_canaries; empty: none
  bool liveness = false;         ///< the runs of liveness.hpp instead
  bool verbose = false;          ///< a line for each run
  bool journal = false;          ///< a line for each record of each run
};

/// Whose turn a seed is. Throws std::invalid_argument where there is no such system.
workload workload_of(const campaign& c, std::uint64_t seed);

/// The run of a seed.
run_plan plan_of(const campaign& c, std::uint64_t seed);

/// The command that makes a run again.
std::string replay_command(const workload& s, const run_plan& plan);

/// The first seed that fails, with its findings, told to `out`; nothing: all is well.
std::optional<std::uint64_t> run_campaign(const campaign& c, std::ostream& out);

}  // namespace crema::sim
