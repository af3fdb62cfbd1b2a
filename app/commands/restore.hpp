// `crema restore`, and the restore that an empty node runs when it starts (automatic_restore.hpp). Both make the data of all shards from a
// backup, with recovery/restore/. They run on the caller's thread, and throw storage::storage_error or std::runtime_error.
#pragma once

#include <filesystem>
#include <stop_token>
#include <string>

#include "app/cli/cli.hpp"
#include "app/commands/offline_environment.hpp"
#include "app/commands/system_catalog.hpp"

namespace crema::commands {

/// Runs the command, and returns its exit code.
int restore(const system_catalog& systems, const offline_environment& env, const cli::restore_options& options);

/// Restores the backup at `backup.url` into the new directory `to`, with the shards and microservices that the settings specify. Returns
/// false if there is no backup at that URL. `folder` is the system's folder in the backup, such as "hotel/", or empty. Downloads are kept
/// in the directory `work`, so that an interrupted restore can resume.
bool restore_own_backup(const system_catalog& systems, const config::values& settings, const std::string& system, const std::string& folder,
                        const std::filesystem::path& work, const std::filesystem::path& to, const std::stop_token& stop);

}  // namespace crema::commands
