// `crema recover`: recovers lost or damaged shards in the directory of a stopped node, from the node's own data or from a backup
// (docs/how-to/recover-a-shard.md).
//
// The command works offline, without the other shards. The steps that need the other shards are done by the node after its next start
// (recovery/protocol/shard_recovery.hpp).
#pragma once

#include <filesystem>

#include "app/cli/cli.hpp"
#include "app/commands/offline_environment.hpp"
#include "app/commands/system_catalog.hpp"

namespace crema::commands {

/// Runs the command, and returns its exit code. Throws config::config_error or std::runtime_error.
int recover(const system_catalog& systems, const offline_environment& env, const cli::recover_options& options);

/// Throws storage_error (format) if recover() was interrupted while it replaced the files of this data directory.
void require_finished_recovery(const std::filesystem::path& directory);
/// Deletes the temporary copies that an interrupted recovery has left, because an erasure would not remove personal data from them. The
/// caller must have locked the directory.
void discard_recovery_files(const std::filesystem::path& directory);

}  // namespace crema::commands
