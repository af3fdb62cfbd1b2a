// `crema launch`: starts the nodes of a plan, shows their output, restarts them, and stops them (docs/reference/launcher.md).
// The main thread makes all decisions, and never blocks on a node or on the reader of the output. Two other threads write the output and
// send the probes.
#pragma once

#include <crema/declaration.hpp>
#include "app/cli/cli.hpp"

namespace crema::launch {

/// Runs the launcher until a signal stops it, and returns the exit code. Call it on the main thread, before any other thread is started.
/// Throws config::config_error or std::runtime_error.
int run(system_declaration system, const cli::launch_options& options);

}  // namespace crema::launch
