// `crema import`: checks a file of JSON lines, and sends the lines that are not done yet to a running node (docs/import.md).
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <iosfwd>
#include <string>
#include <thread>
#include <vector>

#include <crema/declaration.hpp>
#include "app/cli/remote.hpp"

namespace crema::cli {

/// The time of retries and of progress reports. A test replaces it.
struct import_clock {
  std::function<std::chrono::steady_clock::time_point()> now = [] { return std::chrono::steady_clock::now(); };
  std::function<void(std::chrono::milliseconds)> sleep = [](std::chrono::milliseconds pause) { std::this_thread::sleep_for(pause); };
};

/// `name`: under which the node remembers the lines; empty: the file's name. `systems`: those of this program, of which the node must serve
/// one. Throws usage_error or command_failed.
int import_file(const remote& node, const std::vector<system_declaration>& systems, const std::filesystem::path& file, std::string name,
                std::ostream& progress, const import_clock& clock = {});

}  // namespace crema::cli
