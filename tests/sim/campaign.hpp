// A campaign of runs: its seeds and systems, its output, and the handling of the first failure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "testkit/sim/simulation.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::sim {

struct campaign {
  std::vector<workload> workloads = all_workloads();
  std::string system;  ///< empty: the seeds rotate through the workloads
  std::uint64_t first = 1, last = 1000;
  std::int64_t minutes = 0;          ///< > 0: continues beyond `last` until this time has elapsed
  std::uint64_t twice_one_in = 10;   ///< this share of runs is repeated, and must produce the same hash
  std::optional<fault_list> faults;  ///< replaces the faults chosen by the seed
  std::optional<canary> broken;
  std::string broken_rule;     ///< one of the workloads' own canaries; empty: none
  bool on_files = false;       ///< true: all runs; false: a sample
  std::size_t nodes = 1;       ///< cluster size for all runs
  bool unplaced = false;       ///< ignores the systems' placements
  bool microservices = false;  ///< splits the systems at random
  shard_id shards = 0;         ///< 0: not chosen
  bool verbose = false;        ///< a line for each run
  bool journal = false;        ///< a line for each record of each run
};

/// Lasts until the campaign's last seed has run and its time has elapsed.
class stretch {
 public:
  explicit stretch(const campaign& c) : campaign_(c) {}
  bool has(std::uint64_t seed) const { return seed <= campaign_.last || seconds() < 60 * static_cast<double>(campaign_.minutes); }
  double seconds() const { return std::chrono::duration<double>(std::chrono::steady_clock::now() - began_).count(); }

 private:
  const campaign& campaign_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

/// The workload for a seed. Throws std::invalid_argument for an unknown system.
workload workload_of(const campaign& c, std::uint64_t seed);

/// The run of a seed.
run_plan plan_of(const campaign& c, std::uint64_t seed);

/// The command that reproduces a run.
std::string replay_command(const campaign& c, const workload& s, const run_plan& plan);

/// Returns the first failing seed, if any, and writes its violations to `out`.
std::optional<std::uint64_t> run_campaign(const campaign& c, std::ostream& out);

}  // namespace crema::sim
