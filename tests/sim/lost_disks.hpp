// Disks that a simulated cluster loses, and the real commands with which an operator brings their data back.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/commands/offline_environment.hpp"
#include "testkit/sim/cluster/simulated_cluster.hpp"

namespace crema::sim {

/// The disks of all nodes of one microservice. Except for take_snapshots(), those nodes must be off.
class microservice_disks {
 public:
  microservice_disks(simulated_cluster& cluster, const system_declaration& system, shard_id index);

  const std::string& name() const noexcept { return name_; }
  const std::vector<simulated_cluster::machine*>& machines() const noexcept { return machines_; }

  /// Of a running node, a snapshot has what a killed process would leave.
  void take_snapshots();
  void revert();
  void erase();

 private:
  simulated_cluster& cluster_;
  const std::string name_;
  std::vector<simulated_cluster::machine*> machines_;
  std::map<std::filesystem::path, std::optional<std::string>> snapshots_;  // no content: a directory
};

/// The node must be off.
void erase_disk(simulated_cluster& cluster, const simulated_cluster::machine& m);

/// Runs `crema recover` and `crema restore` in virtual time, on the cluster's faulty disk. The cluster stands still meanwhile.
/// A command that fails throws std::runtime_error, with its output.
class operator_commands {
 public:
  /// `declare` gives the system as its program has it, before any split.
  operator_commands(simulated_cluster& cluster, std::function<system_declaration()> declare, testing::rng& random);

  /// On the first node of the microservice, whose other nodes then get empty directories. `backup`: empty, or for --from.
  void recover(const microservice_disks& disks, const std::filesystem::path& backup = {});
  /// Gives the first node of each microservice its restored directory. All nodes must be off, and have no data.
  void restore(const std::vector<microservice_disks>& all, const std::filesystem::path& backup, bool replays);

 private:
  simulated_cluster& cluster_;
  const std::function<system_declaration()> declare_;
  const commands::offline_environment env_;
};

}  // namespace crema::sim
