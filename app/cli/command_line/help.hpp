// The text of --help that belongs to no single command, and the hints for a mistyped command line.
#pragma once

#include <optional>
#include <string>

#include "app/cli/cli.hpp"
#include "app/cli/command_line/cli11.hpp"

namespace crema::cli {

/// Adds the headings and the general examples. Call it once all commands are declared.
void add_overview(CLI::App& root);
/// Puts the names of the program and of its default system into all examples. It builds the declarations, so call it only to show help.
void fill_in_examples(CLI::App& root, const actions& does);

// Each of these returns a complaint for the user, or nullopt if it has none.

/// Before parsing.
std::optional<std::string> unknown_command(const CLI::App& root, int argc, const char* const* argv);
/// After a command line that could not be read: CLI11 first complains of what stands behind such an option.
std::optional<std::string> unknown_option(const CLI::App& root);
/// After parsing. An unset "$VARIABLE" gives an empty option, which would make the command apply to everything.
std::optional<std::string> empty_option(const CLI::App& root);

}  // namespace crema::cli
