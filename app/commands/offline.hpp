// The commands that need no running node: `crema verify`, `restore`, `check-upgrade`, `certs`, `token`, `key` and `audit verify`. The
// command line calls them on the main thread. Each command returns the exit code, and may throw storage::storage_error or
// std::runtime_error.
#pragma once

#include <stop_token>

#include "app/cli/cli.hpp"
#include "app/commands/offline_environment.hpp"
#include "app/commands/system_catalog.hpp"
#include "storage/backup/retry_policy.hpp"

namespace crema::commands {

/// Returns the retry policy for reading a backup. It tolerates an outage of the object store of about five minutes.
storage::retry_policy backup_retry_policy(const std::stop_token& stop);

int verify(const system_catalog& systems, const cli::verify_options& options);
int restore(const system_catalog& systems, const offline_environment& env, const cli::restore_options& options);
/// Restores the backup at `backup.url` into the new directory `to`, with the shards and microservices that the settings specify. Returns
/// false if there is no backup at that URL. `folder` is the system's folder in the backup, such as "hotel/", or empty. Downloads are kept
/// in the directory `work`, so that an interrupted restore can resume.
bool restore_own_backup(const system_catalog& systems, const config::values& settings, const std::string& system, const std::string& folder,
                        const std::filesystem::path& work, const std::filesystem::path& to, const std::stop_token& stop);
/// Reports what this build would change in the data of a backup. `options.dry_run` must be set.
int check_upgrade(const system_catalog& systems, const cli::restore_options& options);
int make_certificates(const std::filesystem::path& directory, const std::vector<std::string>& names);
int make_token(const cli::token_options& options);
int make_key(const cli::key_options& options);
int verify_audit(const std::filesystem::path& file, const std::string& noted);

}  // namespace crema::commands
