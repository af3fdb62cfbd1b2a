// The continuous backup of each node of a simulated cluster. As in `crema serve`, but its threads are tasks of the node's process.
//
// Declare it before the cluster, whose tasks use it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/backup/backup_scheduler.hpp"
#include "testkit/sim/cluster/simulated_cluster.hpp"

namespace crema::sim {

/// Within a task. Returns false once the process is killed.
bool sleep_in(process& life, std::chrono::milliseconds time);

class cluster_backup {
 public:
  struct parts {
    std::function<std::unique_ptr<storage::object_store>(process&)> open_store;
    std::function<std::int64_t()> clock_ms;
    std::int64_t clock_speed = 1;  ///< how many times faster than the cluster's clock it runs
  };

  explicit cluster_backup(parts p) : parts_(std::move(p)) {}

  /// For simulated_cluster::plan.
  void before_start(const simulated_cluster::machine& m, cluster::node_dependencies& node);
  /// After each moment: starts the backup of the nodes that have started, and reads the health of all.
  void follow(simulated_cluster& cluster);

  /// The latest time that health has ever reported as backed up. 0: none.
  std::int64_t restorable_until_ms() const noexcept { return restorable_until_ms_; }
  /// Of the nodes that are up.
  std::string errors(simulated_cluster& cluster) const;
  storage::commit_buffer& commits_of(const simulated_cluster::machine& m, shard_id shard) { return *nodes_.at(m.index)->commits[shard]; }

 private:
  struct node_backup {
    std::vector<std::shared_ptr<storage::commit_buffer>> commits;  // by shard
    std::unique_ptr<storage::object_store> objects;
    std::optional<storage::backup_scheduler> scheduler;
  };

  void start(simulated_cluster::machine& m, const std::filesystem::path& directory, node_backup& backup) const;
  void read_health(simulated_cluster& cluster);

  const parts parts_;
  std::map<std::size_t, std::unique_ptr<node_backup>> nodes_;  // by machine, of its last process
  std::int64_t restorable_until_ms_ = 0;
};

}  // namespace crema::sim
