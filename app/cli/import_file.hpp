// `crema import`: checks a file of JSON lines, and sends the lines that are not done yet to a running node (docs/import.md).
#pragma once

#include <filesystem>
#include <iosfwd>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/cli/remote.hpp"

namespace crema::cli {

/// `name`: under which the node remembers the lines; empty: the file's name. `systems`: those of this program, of which the node must serve
/// one. Throws usage_error or command_failed.
int import_file(const remote& node, const std::vector<system_declaration>& systems, const std::filesystem::path& file, std::string name,
                std::ostream& progress);

}  // namespace crema::cli
