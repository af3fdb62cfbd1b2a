// One system as a node of a cluster serves it: replicas of some or all of its shards, the door, and the actors of the shards that this
// node leads.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>

#include "actors/node.hpp"
#include "app/commands/served_system.hpp"
#include "cluster/host/shard_host.hpp"
#include "cluster/settings.hpp"
#include "storage/faulty/faulty_store.hpp"
#include "storage/node_store.hpp"

namespace crema::commands {

/// Where and how a replica keeps its data. Without what a running one needs.
cluster::replica_parts replica_parts_of(const std::filesystem::path& directory, const storage::node_store_options& store);

struct member_parts {
  cluster::node_settings cluster;
  std::filesystem::path directory;
  storage::node_store_options store;
  actors::runtime_settings runtime;
  actors::node_dependencies node;                                          ///< without its store
  std::function<std::shared_ptr<storage::fault_plan>()> make_disk_faults;  ///< of one shard's commits; null: none are injected
  std::function<std::shared_ptr<view_copy>(shard_place)> make_copy;        ///< of each shard's views
};

/// Opens the replicas, or makes them. Throws storage::storage_error, std::runtime_error, and std::invalid_argument, say for a system that
/// cannot live in several shards.
std::unique_ptr<deployment> make_cluster_member(const member_parts& p);

}  // namespace crema::commands
