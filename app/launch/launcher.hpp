// `crema launch`: starts the nodes of a plan, shows their output, restarts them, and stops them (docs/launcher.md).
// One thread decides everything, and waits for no node and no reader. Two further threads write the output and send the probes.
#pragma once

#include <crema/declaration.hpp>
#include "app/cli/cli.hpp"

namespace crema::launch {

/// Runs until a signal stops it, and returns the exit code. Call it on the main thread, before another is started. Throws
/// config::config_error, std::runtime_error.
int run(system_declaration system, const cli::launch_options& options);

}  // namespace crema::launch
