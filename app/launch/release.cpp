#include "app/launch/release.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

namespace crema::launch {

namespace {

// Searches PATH for the program in the same way as execvp().
std::filesystem::path find_program(const std::string& name) {
  const char* const path = std::getenv("PATH");
  std::istringstream directories(path != nullptr && name.find('/') == std::string::npos ? path : "");
  for (std::string directory; std::getline(directories, directory, ':');) {
    std::error_code unknown;
    auto file = std::filesystem::path(directory) / name;
    if (::access(file.c_str(), X_OK) == 0 && std::filesystem::is_regular_file(file, unknown)) return file;
  }
  return name;
}

}  // namespace

release::release(std::vector<std::string> command)
    : command_(std::move(command)), program_(::open(find_program(command_.front()).c_str(), O_PATH | O_CLOEXEC)) {
  if (struct stat s{}; ::fstat(program_.get(), &s) == 0)
    program_id_ = std::to_string(s.st_dev) + " " + std::to_string(s.st_ino) + " " + std::to_string(s.st_mtim.tv_sec) + " " +
                  std::to_string(s.st_mtim.tv_nsec);
  const auto option = std::ranges::find(command_, "--config");
  if (std::error_code unknown; command_.end() - option < 2 || !std::filesystem::is_regular_file(option[1], unknown)) return;
  std::ostringstream text;
  text << std::ifstream(option[1], std::ios::binary).rdbuf();
  settings_text_ = std::move(text).str();
  option[1] = settings_.emplace(settings_text_).path();
}

}  // namespace crema::launch
