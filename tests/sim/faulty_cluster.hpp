// The cluster that hosts the shards of shards.hpp, and its faults. A shard has replicas on two or three nodes.
//
// Nodes are killed, stopped, paused, partitioned and drained. Their clocks drift as much as leader_lease allows. There are failed writes,
// power cuts and a lost disk. Meanwhile clients increment a counter in each shard, and read it at any replica.
//
// Invariants: no read returns less than was acknowledged or read before it began, and no term has two leaders.
#pragma once

#include <map>

#include <vector>

#include "testkit/sim/cluster/simulated_cluster.hpp"
#include "tests/sim/shards.hpp"

namespace crema::sim {

class faulty_cluster {
 public:
  /// `out` receives violations and counts.
  faulty_cluster(simulated_cluster::plan plan, bool breaks_leases, shards_run& out);
  ~faulty_cluster();

  simulated_cluster* operator->() noexcept { return &cluster_; }
  void run_briefly();
  /// Ends all faults and stops the clients.
  void heal();
  /// Requires an idle cluster.
  void check();

 private:
  using machine = simulated_cluster::machine;
  struct counter {
    std::uint64_t written = 0, seen = 0;  // seen: the highest that was acknowledged or read
  };

  void use(machine& m, shard_id shard);
  void check_leader(const machine& m, shard_id shard);
  void inject_faults();
  void cut_off_a_leader();
  void drain(const machine& m);
  void lose_disk(machine& m);

  testing::rng random_;
  const bool breaks_leases_;
  shards_run& out_;
  std::vector<counter> counters_;                                      // by shard
  std::set<std::pair<std::size_t, shard_id>> had_replica_;             // by node
  std::map<std::pair<shard_id, std::uint64_t>, std::size_t> leaders_;  // by term
  bool is_troubled_ = true, may_lose_disk_;
  simulated_cluster cluster_;
};

}  // namespace crema::sim
