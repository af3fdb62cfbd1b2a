// Turns a copy of a shard's data file into a base backup. Used for continuous backups, and for one-off backups (`crema backup`).
#pragma once

#include <filesystem>
#include <stop_token>

#include "storage/backup/backup_catalog.hpp"
#include "storage/backup/object_store.hpp"
#include "storage/node_store.hpp"

namespace crema::storage {

/// The size of one part of a base backup, and the size limit of a batch of commits, before compression.
inline constexpr std::uint64_t object_bytes = 8U << 20U;

/// Verifies the whole copy of a data file in `directory`, and returns its description as a base backup. Throws storage_error with the code
/// `corrupt` if the copy is damaged, or `stopped` if `stop` is requested.
base_backup check_copy(const std::filesystem::path& directory, node_store_options options, std::uint64_t at_ms, std::uint64_t id,
                       const std::stop_token& stop);

/// Reads one part of the temporary copy of a data file. The file is not kept open, so that deleting it frees its space at once. Throws
/// storage_error. If the file has been deleted, for example to free disk space, the error's code is `full`.
std::string read_part(const std::filesystem::path& file, std::uint64_t part);

/// Stores the copies of the shards' data files in `directory` (shard_set.hpp) as a one-off backup, and deletes each copy once it is stored.
/// The copies must have all commits up to `at_ms`. `id` is a random number other than 0. `erasure_list` lists the erasures of personal data
/// that a restore must repeat. Throws std::runtime_error.
void store_copies(const std::filesystem::path& directory, object_store& to, const node_store_options& options, std::uint64_t at_ms,
                  std::uint64_t id, const std::string& erasure_list, const std::stop_token& stop);

}  // namespace crema::storage
