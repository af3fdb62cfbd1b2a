// The only place that composes a node's stack of stores. Diagram: docs/ARCHITECTURE.md.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include "storage/settings.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// In a data directory: the copy that continuous backup is sending.
inline constexpr const char* base_backup_directory_name = "base-backup";

/// In a data directory: the files that `crema recover` has replaced.
inline constexpr const char* replaced_directory_name = "replaced";

/// The log's options, including those derived from the other options.
logged_options log_options_of(const node_store_options& options);

/// Opens or creates the store of a shard without a replica, for offline commands, test rigs and benchmarks. Throws storage_error as
/// open_lmdb and make_logged_store do.
std::unique_ptr<store> open_node_store(const std::filesystem::path& directory, node_store_options options);

/// Opens only the state store, without the log. Throws storage_error as open_lmdb does.
std::unique_ptr<store> open_state_store(const std::filesystem::path& directory, const node_store_options& options);

/// Accepts a copy whose transfer was verified. If its creator did not mark it as closed, its pages are checked first. Throws storage_error
/// (corrupt).
void accept_copy(store& copy, const std::filesystem::path& directory);

/// Scrubs a whole copy, whose pages were copied unread. Returns the first damage, or an empty text. Throws storage_error (stopped).
std::string find_damage(const store& copy, const std::stop_token& stop);

/// Composes the same stack over `state` instead of LMDB.
std::unique_ptr<store> compose_node_store(std::shared_ptr<store> state, const std::filesystem::path& directory, node_store_options options);

}  // namespace crema::storage
