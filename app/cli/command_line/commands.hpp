// The commands, in one file for each heading of --help. Each function declares the commands of one heading, with their options and
// examples, and creates the object that holds their arguments.
#pragma once

#include "app/cli/command_line/command_line.hpp"

namespace crema::cli {

void add_setup_commands(command_line& line);
void add_repair_commands(command_line& line);
void add_inspection_commands(command_line& line);
void add_security_commands(command_line& line);
void add_data_commands(command_line& line);
void add_import_command(command_line& line);  ///< one of the data commands
void add_testing_commands(command_line& line);
/// Must be called last, because a module may add a command to an existing group.
void add_program_commands(command_line& line);

}  // namespace crema::cli
