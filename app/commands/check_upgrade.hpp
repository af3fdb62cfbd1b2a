// `crema check-upgrade`: reports what this build would change in the data of a backup. It changes nothing.
#pragma once

#include "app/cli/cli.hpp"
#include "app/commands/system_catalog.hpp"

namespace crema::commands {

/// Runs the command, and returns its exit code. `options.dry_run` must be set. Throws storage::storage_error or std::runtime_error.
int check_upgrade(const system_catalog& systems, const cli::restore_options& options);

}  // namespace crema::commands
