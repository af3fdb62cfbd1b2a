// A node's data directory: one log, one directory for each shard, and the settings of its last start.
#pragma once

#include <filesystem>

#include "cluster/environment.hpp"
#include "cluster/replica.hpp"
#include "cluster/settings.hpp"
#include "storage/node_store.hpp"

namespace crema::cluster {

/// Writes the shared settings (the settings that nodes compare with each other) to a file in the data directory. The caller must have
/// locked the directory.
///
/// Throws std::invalid_argument if the settings allow more access than at the node's last start, unless cluster.allowOpen permits that.
/// Without this check, a misconfigured node could expose its data before it has compared its settings with any peer. Also throws
/// storage::storage_error.
void remember_shared_settings(const std::filesystem::path& directory, const transport_settings& settings);

/// Returns `store` with the parts added that all shards in this directory share: the write-ahead log and the threads that flush the stores.
storage::node_store_options with_shared_parts(storage::node_store_options store, const std::filesystem::path& directory, environment& env);

/// Returns the number of shards of the data in this directory. Returns 0 if the directory has no data, or only the empty replicas of a node
/// that never joined a cluster. Changes nothing. Throws storage::storage_error.
shard_id stored_shard_count(const std::filesystem::path& directory, storage::node_store_options store);

/// A replica's storage location and options, without the parts needed to run it.
replica_dependencies replica_dependencies_of(const std::filesystem::path& directory, const storage::node_store_options& store);

}  // namespace crema::cluster
