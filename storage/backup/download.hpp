// Downloads a backup and turns it into one data file for each shard (shard_set.hpp). A restore or a recovery then works on those files.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>

#include <crema/time.hpp>
#include "storage/backup/object_store.hpp"
#include "storage/backup/stored_timeline.hpp"
#include "storage/maintenance/job_options.hpp"
#include "storage/node_store.hpp"

namespace crema::storage {

struct download_options {
  node_store_options store;
  /// The time to restore to. If the backup has missing objects, or different commits from two writers, the download fails unless this time
  /// is before that defect.
  std::optional<timestamp> needed = {};
  /// A directory that keeps the fetched objects until the download is complete, so that another attempt can resume.
  std::filesystem::path cache;
  job_options job = [](const std::string&, std::uint64_t) {};
  std::size_t parallel_requests = 1;
  /// If set, only this shard is downloaded.
  std::optional<std::size_t> only_shard = {};
  /// The length of a period at the end of the backup, whose commits are not applied to the data file. They are returned in
  /// downloaded_backup::held_back instead. Use this only with `only_shard`.
  std::chrono::milliseconds held_back{0};
};

struct downloaded_backup {
  std::vector<timestamp> until_by_shard;  ///< for each shard, the time up to which it has all commits
  /// Whether the backup has later commits that cannot be restored: an object before them is missing, two writers disagree about them, or
  /// they have no base backup.
  bool has_later_commits = false;
  bool is_single = false;              ///< the backup was written by `crema backup`
  std::vector<std::string> held_back;  ///< the commits that follow the data file and were not applied to it

  timestamp until() const { return std::ranges::min(until_by_shard); }
};

/// The name of a folder that marks a one-off backup (`crema backup`) as incomplete. It is removed when the backup is complete.
inline constexpr const char* unfinished_backup_name = "unfinished";

/// Whether the directory contains a backup. `levels` is the depth of the search: 0 if the shards' folders are directly in the directory, 1
/// to search each timeline's folder, and 2 to search each system's folder too. Throws storage_error with the code `format` if it finds an
/// unfinished one-off backup.
bool has_backup(const std::filesystem::path& directory, int levels = 2);

/// Finds the backup below `folder`. If there were restores, returns the timeline (history) that has replaced all earlier ones. Returns
/// nullopt if there is no backup. Throws std::runtime_error.
std::optional<stored_timeline> find_backup(object_store& in, const std::string& folder = {});

/// Downloads the timeline into `to`, which must be a new directory. Throws std::runtime_error.
downloaded_backup download_backup(object_store& from, const stored_timeline& timeline, const std::filesystem::path& to,
                                  const download_options& options);

}  // namespace crema::storage
