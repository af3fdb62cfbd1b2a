// The dependencies that are injected into a node. `crema serve` and the simulation differ only in these dependencies.
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "actors/shard.hpp"
#include "cluster/environment.hpp"
#include "cluster/settings.hpp"
#include "storage/node_store.hpp"

namespace crema::cluster {

struct started_actors {
  std::shared_ptr<actors::shard> shard;
  std::function<void()> stop;
};
/// Starts a shard's actors for one term, on real threads. This function sets `parts.store` to `state`. Throws storage::storage_error.
started_actors start_actor_threads(std::shared_ptr<storage::store> state, actors::shard_environment parts,
                                   const actors::runtime_settings& settings);

struct node_dependencies {
  std::shared_ptr<environment> env;
  node_settings cluster;
  std::filesystem::path directory;
  storage::node_store_options store;  ///< unless `log.flush_in_background` is set, no store starts a thread
  actors::runtime_settings runtime;
  /// The environment for the actors of each shard. Its store is set when the actors start.
  actors::shard_environment shard;
  std::string version;            ///< the version of this program
  std::uint64_t declaration = 0;  ///< a digest of the system definition that this node runs (storage::declaration_digest())
  /// How long requests wait for the restart of a leader that has shut down without a successor.
  std::chrono::milliseconds restart_time_limit = command_request().time_limit;
  std::function<decltype(start_actor_threads)> start_actors = start_actor_threads;
  /// Creates the object that copies a shard's views to an external database.
  std::function<std::shared_ptr<view_copy>(shard_position)> make_copy = {};
  /// Each shard's buffer of recent commits, for continuous backup.
  std::vector<std::shared_ptr<storage::commit_buffer>> recent_commits = {};
  /// Returns the initial data of a shard that is about to be bootstrapped; see host_settings::first_state.
  std::function<std::optional<std::filesystem::path>(shard_id)> first_state = {};
  /// Called for a state that may be inconsistent because it was not closed in its current location, such as a copy of a running node's
  /// directory. It must verify and accept the state, or throw.
  std::function<void(storage::store&)> verify_suspect_state = [](storage::store& /*state*/) {};
  /// Returns the store that a replica uses for its state. A simulation wraps it, so that a killed node cannot flush.
  std::function<std::shared_ptr<storage::store>(std::shared_ptr<storage::store>)> wrap_state = std::identity();
  /// Returns the store that a shard's actors use. It may wrap the shard's store in another store; by default, it does not.
  std::function<std::shared_ptr<storage::store>(std::shared_ptr<storage::store>, actors::shard_environment&)> wrap_store =
      [](auto data, auto& /*parts*/) { return data; };
};

}  // namespace crema::cluster
