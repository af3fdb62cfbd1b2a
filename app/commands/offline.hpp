// Offline commands: `crema verify` and `restore`, which work on a data directory, and `crema certs`, `token`, `key` and
// `audit verify`. Each returns the exit code; throws storage::storage_error, std::runtime_error.
#pragma once

#include <stop_token>

#include "app/cli/cli.hpp"
#include "app/commands/offline_environment.hpp"
#include "app/commands/system_catalog.hpp"
#include "storage/backup/retry_policy.hpp"

namespace crema::commands {

/// For reading a backup: outlasts a store that fails for about five minutes.
storage::retry_policy patiently(const std::stop_token& stop);

int verify(const system_catalog& systems, const cli::verify_options& options);
int restore(const system_catalog& systems, const offline_environment& env, const cli::restore_options& options);
/// Restores `backup.url` with the shards and microservices that the settings give, into the new directory `to`. Returns false if that place
/// has no backup. `folder`: empty, or "hotel/". `work` keeps what an interrupted call has downloaded.
bool restore_own_backup(const system_catalog& systems, const config::values& settings, const std::string& system, const std::string& folder,
                        const std::filesystem::path& work, const std::filesystem::path& to, const std::stop_token& stop);
/// `options` are those of a dry run.
int check_upgrade(const system_catalog& systems, const cli::restore_options& options);
int make_certificates(const std::filesystem::path& directory, const std::vector<std::string>& names);
int make_token(const cli::token_options& options);
int make_key(const cli::key_options& options);
int verify_audit(const std::filesystem::path& file, const std::string& noted);

}  // namespace crema::commands
