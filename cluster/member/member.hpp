// One system on a cluster node: replicas of some or all shards, the system facade, and the actors of the shards that this node leads. Both
// `crema serve` and the simulation start here; they differ only in the parts that they supply.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>

#include "actors/node.hpp"
#include "cluster/host/shard_host.hpp"
#include "cluster/settings.hpp"
#include "core/ports/deployment.hpp"
#include "storage/node_store.hpp"

namespace crema::cluster {

class member : public deployment {
 public:
  virtual shard_host& host(shard_id shard) noexcept = 0;
};

struct started_actors {
  std::shared_ptr<actors::node> node;
  std::function<void()> stop;
};
/// The actors of one term, with threads of their own. `parts`: without the store. Throws storage::storage_error.
started_actors start_actor_threads(std::shared_ptr<storage::store> state, actors::node_dependencies parts,
                                   const actors::runtime_settings& settings);

struct member_dependencies {
  std::shared_ptr<environment> env;
  node_settings cluster;
  std::filesystem::path directory;
  storage::node_store_options store;  ///< without `log.flush_in_background`, no store has a thread of its own
  actors::runtime_settings runtime;
  actors::node_dependencies node;  ///< without its store
  std::string version;             ///< of this program
  std::uint64_t declaration = 0;   ///< storage::declaration_digest() of its system
  std::function<decltype(start_actor_threads)> start_actors = start_actor_threads;
  std::function<std::shared_ptr<view_copy>(shard_position)> make_copy = {};  ///< of each shard's views
  std::vector<std::shared_ptr<storage::commit_buffer>> recent_commits = {};  ///< by shard, for continuous backup
};

/// Opens the replicas, or makes them. Throws storage::storage_error, std::runtime_error, and std::invalid_argument, say for a system that
/// cannot live in several shards.
std::unique_ptr<member> make_member(const member_dependencies& p);

/// A replica's storage location and options, without the parts needed to run it.
replica_dependencies replica_dependencies_of(const std::filesystem::path& directory, const storage::node_store_options& store);

}  // namespace crema::cluster
