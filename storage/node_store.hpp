// The only place that composes a node's stack of stores. Diagram: docs/ARCHITECTURE.md.
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>

#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// In a data directory: the copy that continuous backup is sending.
inline constexpr const char* base_backup_directory_name = "base-backup";

struct node_store_options {
  lmdb_options state;
  logged_options log;                     ///< reserve and read_only are those of `state`
  std::size_t filter_bytes = 16U << 20U;  ///< size of the Bloom filter over the index; 0: none
  /// Called once, on a background thread, when the filter has loaded the index. The argument is an error message, or empty.
  std::function<void(const std::string&)> filter_learnt;
};

/// The log's options, including those derived from the other options.
logged_options log_options_of(const node_store_options& options);

/// Opens or creates the store of a data directory. Throws storage_error as open_lmdb and make_logged_store do.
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
