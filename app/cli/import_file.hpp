// `crema import`: checks a file of JSON lines or a CSV file, and sends the lines that are not imported yet to a running node
// (docs/reference/import.md).
#pragma once

#include <filesystem>
#include <iosfwd>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include "app/cli/import_progress.hpp"
#include "app/cli/remote.hpp"
#include "app/import/csv_options.hpp"

namespace crema::cli {

struct import_options {
  std::filesystem::path file;
  std::string name{};  ///< the name under which the node records the imported lines; by default the file's name
  bool is_dry_run = false;
  csv::options csv{};               ///< if it names a command, the file is a CSV file
  bool shows_progress_bar = false;  ///< whether the stream for progress is a terminal
};

/// Imports a file, and returns the exit code. `systems` are the systems of this program, and the node must serve one of them. Throws
/// usage_error or command_failed.
int import_file(const remote& node, const std::vector<system_declaration>& systems, import_options options, std::ostream& progress,
                const import_clock& clock = {});

}  // namespace crema::cli
