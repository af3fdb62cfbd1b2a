// Turns a continuous backup into the directory that `crema backup` would have written, from which a restore then proceeds.
#pragma once

#include <optional>

#include <crema/time.hpp>
#include "storage/backup/object_store.hpp"
#include "storage/node_store.hpp"

namespace crema::storage {

struct downloaded_backup {
  timestamp until;                 ///< each shard has all commits up to this time
  bool has_later_commits = false;  ///< after a gap, or without a base backup
};

/// Whether the directory has a continuous backup, or one history of it.
bool is_continuous_backup(const std::filesystem::path& directory);

/// A gap is refused unless `needed` is before it. `to` is a new directory. Throws std::runtime_error.
downloaded_backup download_backup(object_store& from, const std::filesystem::path& to, const node_store_options& options,
                                  std::optional<timestamp> needed);

}  // namespace crema::storage
