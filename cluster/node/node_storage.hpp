// A node's data directory: one log, one directory for each shard, and the settings of its last start.
#pragma once

#include <filesystem>

#include "cluster/environment.hpp"
#include "cluster/replica.hpp"
#include "cluster/settings.hpp"
#include "storage/node_store.hpp"

namespace crema::cluster {

/// Stores the node's shared settings in its directory, which the caller has locked. Throws std::invalid_argument if they are more open
/// than those of its last start: the node could serve its data before it meets another one. Throws storage::storage_error.
void remember_shared_settings(const std::filesystem::path& directory, const transport_settings& settings);

/// Adds the log and the threads that the shards in this directory share.
storage::node_store_options with_shared_parts(storage::node_store_options store, const std::filesystem::path& directory, environment& env);

/// The number of shards that the data in this directory belong to; 0: there are none, or only those of a node that has joined no cluster.
/// Changes nothing. Throws storage::storage_error.
shard_id stored_shard_count(const std::filesystem::path& directory, storage::node_store_options store);

/// A replica's storage location and options, without the parts needed to run it.
replica_dependencies replica_dependencies_of(const std::filesystem::path& directory, const storage::node_store_options& store);

}  // namespace crema::cluster
