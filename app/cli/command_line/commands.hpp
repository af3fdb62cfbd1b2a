// The commands, in one file for each heading of --help. Each function declares its commands with their options and examples, and keeps the
// arguments that only they use.
#pragma once

#include "app/cli/command_line/command_line.hpp"

namespace crema::cli {

void add_setup_commands(command_line& line);
void add_repair_commands(command_line& line);
void add_inspection_commands(command_line& line);
void add_security_commands(command_line& line);
void add_data_commands(command_line& line);
void add_testing_commands(command_line& line);
/// Call it last, because a module may add to a group of commands that exists.
void add_program_commands(command_line& line);

}  // namespace crema::cli
