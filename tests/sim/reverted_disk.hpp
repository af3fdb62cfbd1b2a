// The disks of one microservice in a simulated cluster, and what an operator does to them while its nodes are off.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "testkit/sim/cluster/simulated_cluster.hpp"

namespace crema::sim {

class microservice_disks {
 public:
  microservice_disks(simulated_cluster& cluster, const system_declaration& system, shard_id index);

  const std::vector<simulated_cluster::machine*>& machines() const noexcept { return machines_; }

  void take_snapshots();
  void revert();
  void erase();
  /// As `crema recover` does without data.
  void accept_total_loss();
  /// As `crema recover` does on the first node. The others get empty directories.
  void recover();

 private:
  simulated_cluster& cluster_;
  const shard_id count_;
  const shard_range shards_;
  std::vector<simulated_cluster::machine*> machines_;
  std::map<std::filesystem::path, std::string> snapshots_;
};

}  // namespace crema::sim
