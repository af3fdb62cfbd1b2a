// `crema verify`: checks the data of a stopped node, or a backup. The checks themselves are in storage/maintenance/.
#pragma once

#include "app/cli/cli.hpp"
#include "app/commands/system_catalog.hpp"

namespace crema::commands {

/// Runs the command, and returns its exit code. Throws storage::storage_error or std::runtime_error.
int verify(const system_catalog& systems, const cli::verify_options& options);

}  // namespace crema::commands
