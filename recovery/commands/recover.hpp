// `crema recover`: brings back shards in the directory of a stopped node, from its own data or from a backup (docs/operate/recover.md).
//
// It needs no other shard. Whatever does, the node completes after its start.
#pragma once

#include <filesystem>

#include "app/cli/cli.hpp"
#include "app/commands/offline_environment.hpp"
#include "app/commands/system_catalog.hpp"

namespace crema::commands {

/// Returns the exit code. Throws config::config_error, std::runtime_error.
int recover(const system_catalog& systems, const offline_environment& env, const cli::recover_options& options);

/// Throws storage_error (format) if recover() was interrupted while it replaced the files of this data directory.
void require_finished_recovery(const std::filesystem::path& directory);
/// Removes the copies of a recovery that was interrupted earlier: no erasure would reach them. The caller has locked the directory.
void discard_recovery_files(const std::filesystem::path& directory);

}  // namespace crema::commands
