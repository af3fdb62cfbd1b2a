// One simulation run: a node or a cluster in virtual time, with faulty disks, clients, a random scheduler and faults, all driven by one
// seed. Only one thing runs at a time.
//
// Start here: run(). The same workload, seed and faults reproduce a run byte for byte, which run_result::hash lets a test verify.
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
  /// The deliberate bug to plant, if any.
  std::optional<canary> broken;
  bool on_files = false;  ///< whether a single node's files can fail, and lose unsynced writes
  std::size_t nodes = 1;  ///< the number of nodes; the files of a cluster can always fail
  /// Called with the first shard's store before the final checks. A test can corrupt the store here, to prove that a check detects it.
  std::function<void(storage::store&)> tamper = {};
  /// Called with the run's final state.
  std::function<void(const final_state&)> show = {};
  shard_id shards = 1;
  std::uint64_t stretch = 1;  ///< multiplies the run's length, with the same faults; for workloads that need many requests
  /// Removes the rules that keep related data in one shard, so that transactions, views and invariants cross shards.
  bool ignores_placements = false;
  /// Splits the system into random microservices, each with `shards` shards. In a cluster, one microservice may have three nodes, every
  /// other microservice has one node, and one more node is a gateway.
  bool splits = false;

  bool is_on_cluster() const noexcept { return nodes > 1; }
};

struct run_result {
  violations found;
  /// Only for a failed run: "NAME=VALUE" for each setting for which the seed chose a value other than the default.
  std::vector<std::string> limits;
  std::uint64_t hash = 0;  ///< a hash of every journal record, request and response
  std::uint64_t requests = 0, granted = 0, records = 0, steps = 0, process_starts = 0;
  std::vector<fault> fired_faults;
  std::map<std::string, std::uint64_t> cases;             ///< counts of the cases that external services saw
  std::map<std::string, std::uint64_t> cross_shard_asks;  ///< how many asks went to another shard, by "caller -> participant"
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
/// Where a seed runs by default: in a cluster if there are several nodes, and otherwise in memory or, for one seed in seven, on files.
place place_of_seed(std::uint64_t seed, std::size_t nodes);
/// Removes the placements (the rules that keep related data in one shard) from the declaration, so that transactions, views and invariants
/// cross shards.
void remove_placements(system_declaration& system);

/// Splits the system into random microservices (see run_plan::splits). A system with only one context is not split.
void split_at_random(system_declaration& system, std::uint64_t seed);
run_result run(const workload& s, const run_plan& plan);

}  // namespace crema::sim
