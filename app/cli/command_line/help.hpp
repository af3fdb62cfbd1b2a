// The text of --help that belongs to no single command, and the hints for a mistyped command line.
#pragma once

#include <optional>
#include <string>

#include "app/cli/cli.hpp"
#include "app/cli/command_line/cli11.hpp"

namespace crema::cli {

/// Adds the headings and the general examples. Call it once all commands are declared.
void add_overview(CLI::App& root);
/// Replaces the placeholders in all examples with names from the program and its default system. This builds the declarations, so call it
/// only when help is shown.
void fill_in_examples(CLI::App& root, const actions& callbacks);

// Each of the following functions returns an error message for the user, or nullopt if it finds no error.

/// Detects an unknown command, and suggests a similar name. Call it before parsing.
std::optional<std::string> unknown_command(const CLI::App& root, int argc, const char* const* argv);
/// Detects an unknown option. Call it after parsing has failed, and prefer its message to the error of CLI11. That error would be
/// misleading, because it complains about the words that follow the unknown option.
std::optional<std::string> unknown_option(const CLI::App& root);
/// Detects an option with an empty value. Call it after parsing. An unset "$VARIABLE" in a script yields an empty value, and an empty
/// filter would make the command apply to everything.
std::optional<std::string> empty_option(const CLI::App& root);

}  // namespace crema::cli
