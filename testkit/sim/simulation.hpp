// One simulation run: a node or a cluster in virtual time, with faulty disks, clients, a random scheduler and faults, all driven by one
// seed. Only one thing runs at a time.
//
// Start here: run(). The same workload, seed and faults give the same run to the byte; `hash` verifies that.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "testkit/sim/canary.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/sim/violations.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::sim {

struct run_plan {
  std::uint64_t seed = 1;
  fault_list faults;
  std::optional<canary> broken;
  bool on_files = false;  ///< use the production store, on files, instead of one in memory
  std::size_t nodes = 1;  ///< of a cluster, whose stores are on files
  /// Called with the disk as the run left it, before it is checked: for tests that tamper with it.
  std::function<void(storage::store&)> tamper = {};
  /// Called with the run's final state.
  std::function<void(const final_state&)> show = {};
  shard_id shards = 1;
  std::uint64_t stretch = 1;        ///< multiplies the run's length, with the same faults; for workloads that need many requests
  bool ignores_placements = false;  ///< so that chains, views and books cross shards
  /// Splits the system into random microservices, each with `shards`. In a cluster, one of them may have three nodes; the others have one,
  /// and there is a gateway.
  bool splits = false;
  bool is_standalone = false;  ///< the one node is assembled as `crema serve` does it: a cluster of one, on files

  bool is_on_cluster() const noexcept { return nodes > 1 || is_standalone; }
};

struct run_result {
  violations found;
  std::vector<std::string> limits;  ///< of a run that fails: "NAME=VALUE" for each setting that the seed chose, unless it is the default
  std::uint64_t hash = 0;           ///< of every journal record, every request and every answer
  std::uint64_t requests = 0, granted = 0, records = 0, steps = 0, lives = 0;
  std::vector<fault> fired_faults;
  std::map<std::string, std::uint64_t> cases;             ///< counts of the cases that external services saw
  std::map<std::string, std::uint64_t> cross_shard_asks;  ///< by "asker -> partner"
  std::map<std::string, std::uint64_t> conflicts;         ///< see decision_log::conflicts()
};

/// The faults that this seed generates.
fault_list faults_of(std::uint64_t seed, place where = place::in_memory);
/// Adds up to three skip_to_timer faults.
fault_list with_skips_to_timers(fault_list faults, std::uint64_t seed);
/// Adds faults of external services.
fault_list with_service_faults(fault_list faults, std::uint64_t seed);
/// Adds a restore to half of the seeds.
fault_list with_restore(fault_list faults, std::uint64_t seed);
/// Where a seed runs by default.
place place_of_seed(std::uint64_t seed, std::size_t nodes);
/// So that chains, views and books cross shards.
void remove_placements(system_declaration& system);

/// The microservices of a run that `splits`. A system with one context stays whole.
void split_at_random(system_declaration& system, std::uint64_t seed);
run_result run(const workload& s, const run_plan& plan);

}  // namespace crema::sim
