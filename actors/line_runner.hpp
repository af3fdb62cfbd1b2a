// Executes a run of import lines in one shard (ADR 166). A line begins as soon as the line before it has its place in the journal,
// without waiting for the disk. So the lines take effect in order, and still share their commits. The journal loses only its end in a
// crash, so a line is never durable without the lines before it.
#pragma once

#include <functional>

#include "actors/execution/clock.hpp"
#include "core/import/line_run.hpp"
#include "core/ports/command_port.hpp"

namespace crema {
class system_declaration;
}

namespace crema::actors {

/// Like command_port::ask(). `on_appended` is called once the journal has accepted the command's record, if it has one.
using line_sender = std::function<void(command_request, response_handler, std::function<void()> on_appended)>;

/// Calls `done` once, on any thread, when all lines that have begun have their responses. `system` and `time` must exist until then.
void run_lines(const system_declaration& system, const clock& time, line_run run, line_sender send, run_handler done);

}  // namespace crema::actors
