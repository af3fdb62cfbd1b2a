// One system on a cluster node: replicas of some or all shards, the system facade, and the actors of the shards that this node leads. Both
// `crema serve` and the simulation start here; they differ only in the parts that they supply.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>

#include "actors/shard.hpp"
#include "cluster/host/shard_host.hpp"
#include "cluster/settings.hpp"
#include "core/ports/deployment.hpp"
#include "storage/node_store.hpp"

namespace crema::cluster {

class member : public deployment {
 public:
  virtual shard_host& host(shard_id shard) noexcept = 0;
  /// Its actors run here, and see actors::shard::is_confirmed().
  virtual bool is_confirmed_leader(shard_id shard) = 0;
};

struct started_actors {
  std::shared_ptr<actors::shard> node;
  std::function<void()> stop;
};
/// The actors of one term, on real threads. `parts`: without the store. Throws storage::storage_error.
started_actors start_actor_threads(std::shared_ptr<storage::store> state, actors::shard_environment parts,
                                   const actors::runtime_settings& settings);

struct member_dependencies {
  std::shared_ptr<environment> env;
  node_settings cluster;
  std::filesystem::path directory;
  storage::node_store_options store;  ///< without `log.flush_in_background`, no store has a thread of its own
  actors::runtime_settings runtime;
  actors::shard_environment node;  ///< without its store
  std::string version;             ///< of this program
  std::uint64_t declaration = 0;   ///< storage::declaration_digest() of its system
  /// How long requests wait for a leader that has stopped on purpose, and has no successor.
  std::chrono::milliseconds restart_time_limit = command_request().time_limit;
  std::function<decltype(start_actor_threads)> start_actors = start_actor_threads;
  std::function<std::shared_ptr<view_copy>(shard_position)> make_copy = {};  ///< of each shard's views
  std::vector<std::shared_ptr<storage::commit_buffer>> recent_commits = {};  ///< by shard, for continuous backup
  /// By shard; see host_settings.
  std::function<std::optional<std::filesystem::path>(shard_id)> first_state = {};
  /// Gets a state that was not closed in its place, such as a copy of a running node's. It verifies and accepts the state, or throws.
  std::function<void(storage::store&)> verify_suspect_state = [](storage::store& /*state*/) {};
  /// May put another store between a shard's actors and its data.
  std::function<std::shared_ptr<storage::store>(std::shared_ptr<storage::store>, actors::shard_environment&)> wrap_store =
      [](auto data, auto& /*parts*/) { return data; };
};

/// Opens the replicas, or makes them. Throws storage::storage_error, std::runtime_error, and std::invalid_argument, say for a system that
/// cannot live in several shards.
std::unique_ptr<member> make_member(const member_dependencies& p);

/// Stores the node's shared settings in its directory, which the caller has locked. Throws std::invalid_argument if they are more open
/// than those of its last start: the node could serve its data before it meets another one. Throws storage::storage_error.
void remember_shared_settings(const std::filesystem::path& directory, const transport_settings& settings);

/// Which nodes have a replica of the shard. `replicas`: as in node_settings.
replica_placement placement_of(const system_declaration& system, shard_position shard, std::uint32_t replicas, shard_id spare = 0);

/// Divides a node-wide size into `parts`, with a lower bound.
std::uint64_t share_of(std::uint64_t whole, std::uint64_t parts, std::uint64_t least = 4U << 20U) noexcept;

/// The options for one shard on a node that has so many `replicas`, and leads so many. Together, they have the memory and the disk
/// space of one store.
storage::node_store_options share_of_shard(storage::node_store_options store, std::uint64_t replicas, std::uint64_t led);
actors::runtime_settings share_of_shard(actors::runtime_settings runtime, std::uint64_t led);
/// Adds the log and the threads that the shards in this directory share.
storage::node_store_options with_shared_parts(storage::node_store_options store, const std::filesystem::path& directory, environment& env);

/// The number of shards that the data in this directory belong to; 0: there are none, or only those of a node that has joined no cluster.
/// Changes nothing. Throws storage::storage_error.
shard_id stored_shard_count(const std::filesystem::path& directory, storage::node_store_options store);

/// A replica's storage location and options, without the parts needed to run it.
replica_dependencies replica_dependencies_of(const std::filesystem::path& directory, const storage::node_store_options& store);

}  // namespace crema::cluster
