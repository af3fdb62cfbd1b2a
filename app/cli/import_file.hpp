// `crema import`: checks a file of JSON lines, and sends the lines that are not imported yet to a running node (docs/import.md).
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

/// The clock that times retries and progress reports. Tests replace it.
struct import_clock {
  std::function<std::chrono::steady_clock::time_point()> now = [] { return std::chrono::steady_clock::now(); };
  std::function<void(std::chrono::milliseconds)> sleep = [](std::chrono::milliseconds pause) { std::this_thread::sleep_for(pause); };
};

/// Imports `file`, and returns the exit code. The node records the imported lines under `name`, or under the file's name if `name` is
/// empty. `systems` are the systems of this program, and the node must serve one of them. Throws usage_error or command_failed.
int import_file(const remote& node, const std::vector<system_declaration>& systems, const std::filesystem::path& file, std::string name,
                std::ostream& progress, const import_clock& clock = {});

}  // namespace crema::cli
