#include "app/launch/release_directory.hpp"

#include <unistd.h>

#include <cstdlib>
#include <memory>
#include <sstream>

#include "core/base/process/c_deleter.hpp"

namespace crema::launch {

std::filesystem::path find_program(const std::string& name) {
  const char* const path = std::getenv("PATH");  // NOLINT(concurrency-mt-unsafe): only the main thread changes the environment
  std::istringstream directories(path != nullptr && name.find('/') == std::string::npos ? path : "");
  for (std::string directory; std::getline(directories, directory, ':');) {
    std::error_code unknown;
    auto file = std::filesystem::path(directory) / name;
    if (::access(file.c_str(), X_OK) == 0 && std::filesystem::is_regular_file(file, unknown)) return file;
  }
  return name;
}

std::filesystem::path release_directory(const std::string& program) {
  const auto physical = std::filesystem::current_path();
  const std::unique_ptr<char, process::c_deleter<std::free>> of_shell(::get_current_dir_name());
  std::filesystem::path logical = of_shell ? of_shell.get() : physical;
  for (auto above = (logical / find_program(program)).parent_path(); above.has_relative_path(); above = above.parent_path()) {
    std::error_code unknown;
    const auto resolved = std::filesystem::canonical(above, unknown);
    const auto down = physical.lexically_relative(resolved);
    if (down.empty() || *down.begin() == "..") continue;
    if (down == "." || resolved != above.lexically_normal()) return above / down;
  }
  return logical;
}

}  // namespace crema::launch
