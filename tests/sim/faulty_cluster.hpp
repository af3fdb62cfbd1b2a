// The cluster below the shards of shards.hpp, and all that happens to it. A shard has a replica on two or three of its nodes.
//
// Nodes are killed, stopped, paused, cut off and drained. Their clocks differ in speed, as much as leader_lease allows. Writes fail, the
// power goes, a disk is lost. Meanwhile clients raise a counter in each shard, and read it at any replica.
//
// What must hold: no read shows less than was acknowledged or read before it began.
#pragma once

#include <memory>
#include <vector>

#include "testkit/sim/cluster/simulated_cluster.hpp"
#include "tests/sim/shards.hpp"

namespace crema::sim {

class faulty_cluster {
 public:
  /// `out` gets findings and counts.
  faulty_cluster(simulated_cluster::plan plan, bool breaks_leases, shards_run& out);
  ~faulty_cluster();

  simulated_cluster* operator->() noexcept { return &cluster_; }
  void run_briefly();
  /// Nothing fails any more, and the clients end.
  void heal();
  /// At rest.
  void check();

 private:
  using machine = simulated_cluster::machine;
  struct counter {
    std::uint64_t written = 0, seen = 0;  // seen: the highest that was acknowledged or read
  };

  void use(machine& m, shard_id shard);
  void inject_faults();
  void cut_off_a_leader();
  void drain(const machine& m);
  void lose_disk(machine& m);

  testing::rng random_;
  const bool breaks_leases_;
  shards_run& out_;
  std::vector<counter> counters_;                           // by shard
  std::set<std::pair<std::size_t, shard_id>> had_replica_;  // by node
  bool is_troubled_ = true, may_lose_disk_;
  simulated_cluster cluster_;
};

}  // namespace crema::sim
