// Assembles the layers of a shard's store: the Bloom filter, the write-ahead log with its memtables, the packing of index entries, and
// LMDB. docs/internals/ARCHITECTURE.md has a diagram.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "storage/settings.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The subdirectory that holds the temporary copy of the data while continuous backup uploads a base backup.
inline constexpr const char* base_backup_directory_name = "base-backup";

/// The subdirectory that holds the old files that `crema recover` has replaced.
inline constexpr const char* replaced_directory_name = "replaced";

/// Returns `options.log`, completed with the values that are derived from the other options.
logged_options log_options_of(const node_store_options& options);

/// Opens or creates the store of a shard without a replica, for offline commands, test rigs and benchmarks. Throws storage_error as
/// open_lmdb and make_logged_store do.
std::unique_ptr<store> open_node_store(const std::filesystem::path& directory, node_store_options options);

/// Opens only the state store, without the log. Throws storage_error as open_lmdb does.
std::unique_ptr<store> open_state_store(const std::filesystem::path& directory, const node_store_options& options);

/// Allows writes to a copy whose transfer was verified. If the copy has an integrity warning because its creator did not mark it as closed,
/// its pages are checked first. Throws storage_error (corrupt).
void accept_copy(store& copy, const std::filesystem::path& directory);

/// Scrubs a whole copy, because copying does not verify the pages that it copies. Returns a description of the first damage, or an empty
/// string if there is none. Throws storage_error (stopped).
std::string find_damage(const store& copy, const std::stop_token& stop);

/// Assembles the same layers as open_node_store(), but on top of `state` instead of LMDB.
std::unique_ptr<store> compose_node_store(std::shared_ptr<store> state, const std::filesystem::path& directory, node_store_options options);

}  // namespace crema::storage
