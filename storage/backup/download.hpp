// Turns a backup into data files, one for each shard (shard_set.hpp), from which a restore then proceeds.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include <crema/time.hpp>
#include "storage/backup/object_store.hpp"
#include "storage/backup/stored_history.hpp"
#include "storage/maintenance/job_options.hpp"
#include "storage/node_store.hpp"

namespace crema::storage {

struct download_options {
  node_store_options store;
  std::optional<timestamp> needed = {};  ///< a gap or a conflict is refused unless this is before it
  /// Keeps the fetched objects until the download is complete, so that another attempt resumes.
  std::filesystem::path cache;
  job_options job = [](const std::string&, std::uint64_t) {};
  std::size_t parallel_requests = 1;
  std::optional<std::size_t> only_shard = {};  ///< its data file is written directly into the target
  /// The commits of so much time at the end are returned instead of written. Only with `only_shard`.
  std::chrono::milliseconds held_back{0};
};

struct downloaded_backup {
  std::vector<timestamp> until_by_shard;  ///< it has all commits up to this time
  bool has_later_commits = false;         ///< after a gap or a conflict, or without a base backup
  bool is_single = false;                 ///< `crema backup` has written it
  std::vector<std::string> held_back;     ///< the commits that follow the data file

  timestamp until() const { return std::ranges::min(until_by_shard); }
};

/// In the directory of a single backup, until it is complete.
inline constexpr const char* unfinished_backup_name = "unfinished";

/// Whether the directory has a backup, or one history of it; with `levels` 2, also in a folder for each system. Throws storage_error
/// (format) for a single backup that is not complete.
bool has_backup(const std::filesystem::path& directory, int levels = 2);

/// As current_history(), of the objects below `folder`. Throws std::runtime_error.
std::optional<stored_history> find_backup(object_store& in, const std::string& folder = {});

/// `to` is a new directory. Throws std::runtime_error.
downloaded_backup download_backup(object_store& from, const stored_history& history, const std::filesystem::path& to,
                                  const download_options& options);

}  // namespace crema::storage
