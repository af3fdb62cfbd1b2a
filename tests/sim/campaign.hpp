// A campaign of runs: its seeds and systems, its output, and the handling of the first failure.
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>

#include "app/testkit/sim/simulation.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::sim {

struct campaign {
  std::string system;  ///< empty: the seeds rotate through the systems
  std::uint64_t first = 1, last = 1000;
  std::int64_t minutes = 0;          ///< > 0: continues beyond `last` until this time has elapsed
  std::uint64_t twice_one_in = 10;   ///< this share of runs is repeated, and must produce the same hash
  std::optional<fault_list> faults;  ///< replaces the faults chosen by the seed
  std::optional<canary> broken;
  bool on_files = false;         ///< true: all runs; false: a sample
  std::size_t nodes = 1;         ///< cluster size for all runs
  bool payments = false;         ///< runs the café, with a payment provider and service faults
  bool unplaced = false;         ///< ignores the systems' placements
  bool microservices = false;    ///< splits the systems at random
  shard_id shards = 0;           ///< > 0: of those three; without them, of the system in shards.hpp
  std::string broken_in_shards;  ///< one of shards_canaries; empty: none
  bool liveness = false;         ///< the runs of liveness.hpp instead
  bool backup = false;           ///< the runs of backup.hpp instead
  bool verbose = false;          ///< a line for each run
  bool journal = false;          ///< a line for each record of each run

  bool runs_system_of_shards() const noexcept { return shards > 0 && !payments && !unplaced && !microservices; }
};

/// The workload for a seed. Throws std::invalid_argument for an unknown system.
workload workload_of(const campaign& c, std::uint64_t seed);

/// The run of a seed.
run_plan plan_of(const campaign& c, std::uint64_t seed);

/// The command that reproduces a run.
std::string replay_command(const workload& s, const run_plan& plan);

/// Returns the first failing seed, if any, and writes its violations to `out`.
std::optional<std::uint64_t> run_campaign(const campaign& c, std::ostream& out);

}  // namespace crema::sim
