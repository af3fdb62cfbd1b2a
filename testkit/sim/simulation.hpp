// One run: a node, or a cluster of them, in virtual time on disks that fail, people who send requests, a schedule that picks who goes next,
// and faults, all from one seed. One thing happens at a time.
//
// Start here: run(). The same story, seed and faults give the same run to the byte; `hash` says so.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "testkit/sim/canary.hpp"
#include "testkit/sim/fault.hpp"
#include "testkit/sim/findings.hpp"
#include "testkit/sim/story.hpp"

namespace crema::sim {

struct run_plan {
  std::uint64_t seed = 1;
  fault_list faults;
  std::optional<canary> broken;
  bool on_files = false;  ///< the node has the store that it ships with, on files; else one in memory
  std::size_t nodes = 1;  ///< of a cluster, whose stores are on files
  /// Called with the disk as the run left it, before it is checked: for tests that tamper with it.
  std::function<void(storage::store&)> tamper = {};
  /// Shown the state in which the run ended.
  std::function<void(const final_state&)> show = {};
  shard_id shards = 1;        ///< of one node
  std::uint64_t stretch = 1;  ///< the run is so many times as long, with the same faults: for stories whose cases take many requests
};

struct run_result {
  findings found;
  std::uint64_t hash = 0;  ///< of every journal record, every request and every answer
  std::uint64_t requests = 0, granted = 0, records = 0, steps = 0, lives = 0;
  std::vector<fault> struck;
  std::map<std::string, std::uint64_t> cases;  ///< that external services have met, and how often
};

/// The faults that a seed draws for itself.
fault_list faults_of(std::uint64_t seed, place where = place::in_memory);
/// The same, and up to three of the kind skip_to_timer.
fault_list with_skips_to_timers(fault_list faults, std::uint64_t seed);
/// The same, and faults of external services.
fault_list with_service_faults(fault_list faults, std::uint64_t seed);
/// Where a seed runs unless somebody chooses.
place place_of_seed(std::uint64_t seed, std::size_t nodes);
run_result run(const story& s, const run_plan& plan);

}  // namespace crema::sim
