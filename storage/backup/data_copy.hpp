// How a copy of a shard's data file becomes a base backup.
#pragma once

#include <filesystem>
#include <stop_token>

#include "storage/backup/backup_catalog.hpp"
#include "storage/backup/object_store.hpp"
#include "storage/node_store.hpp"

namespace crema::storage {

/// Before compression.
inline constexpr std::uint64_t object_bytes = 8U << 20U;

/// Reads all of the copy in `directory`, and describes it. Throws storage_error: corrupt, stopped.
base_backup check_copy(const std::filesystem::path& directory, node_store_options options, std::uint64_t at_ms, std::uint64_t id,
                       const std::stop_token& stop);

/// The file is closed afterwards, so that deleting it frees its space at once. Throws storage_error; full: it was deleted.
std::string read_part(const std::filesystem::path& file, std::uint64_t part);

/// Stores the copies in `directory` (shard_set.hpp) as a backup without later commits, and deletes each once it is stored. They must have
/// all commits up to `at_ms`. `id`: random, not 0. `erasure_list`: of erasures that may have overtaken them. Throws std::runtime_error.
void store_copies(const std::filesystem::path& directory, object_store& to, const node_store_options& options, std::uint64_t at_ms,
                  std::uint64_t id, const std::string& erasure_list, const std::stop_token& stop);

}  // namespace crema::storage
