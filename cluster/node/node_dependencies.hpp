// What a node is made of. `crema serve` and the simulation differ only in these parts.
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
/// The actors of one term, on real threads. `parts`: without the store. Throws storage::storage_error.
started_actors start_actor_threads(std::shared_ptr<storage::store> state, actors::shard_environment parts,
                                   const actors::runtime_settings& settings);

struct node_dependencies {
  std::shared_ptr<environment> env;
  node_settings cluster;
  std::filesystem::path directory;
  storage::node_store_options store;  ///< without `log.flush_in_background`, no store has a thread of its own
  actors::runtime_settings runtime;
  actors::shard_environment shard;  ///< for the actors of each shard, without its store
  std::string version;              ///< of this program
  std::uint64_t declaration = 0;    ///< storage::declaration_digest() of its system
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

}  // namespace crema::cluster
