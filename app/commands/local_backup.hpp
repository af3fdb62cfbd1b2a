// Brings a backup to the local disk, so that a command can read it like a data directory. The functions run on the caller's thread, and
// throw storage::storage_error or std::runtime_error.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <stop_token>

#include "app/cli/cli.hpp"
#include "app/commands/offline_environment.hpp"
#include "storage/backup/download.hpp"
#include "storage/backup/retry_policy.hpp"
#include "storage/maintenance/job_options.hpp"

namespace crema::commands {

struct local_backup {
  std::filesystem::path directory = {};  ///< has one folder for each shard
  std::filesystem::path source = {};     ///< the directory that the operator named; empty if the backup is in a bucket
  /// nullopt if the source is a data directory, which is read in place.
  std::optional<storage::downloaded_backup> download = {};
};

/// Returns the retry policy for reading a backup. It tolerates an outage of the object store of about five minutes.
storage::retry_policy backup_retry_policy(const std::stop_token& stop);

/// The downloaded objects are kept below the directory `work`.
storage::download_options download_options_of(const offline_environment& env, const cli::restore_options& options,
                                              const std::filesystem::path& work, const storage::job_options& job);

/// Calls `use` with the backup at `options.backup`, and downloads the backup first if necessary. Returns the result of `use`. After a
/// failure, the downloaded files are kept for the next attempt.
int with_local_backup(const offline_environment& env, const cli::restore_options& options,
                      const std::function<int(const local_backup&)>& use);

}  // namespace crema::commands
