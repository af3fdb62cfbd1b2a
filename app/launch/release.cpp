#include "app/launch/release.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "app/launch/release_directory.hpp"

namespace crema::launch {

namespace {

// Resolves the links among the directories. A link to the file itself stays, because its name is the name of the process.
std::filesystem::path in_resolved_directory(const std::filesystem::path& file) {
  std::error_code unknown;
  const auto directory = std::filesystem::canonical(file.parent_path(), unknown);
  return unknown ? file : directory / file.filename();
}

}  // namespace

release::release(std::vector<std::string> command, const std::filesystem::path& directory) {
  const auto given = std::ranges::find(command, "--config") - command.begin() + 1;
  const bool has_settings = given < std::ssize(command);
  const auto settings_at = static_cast<std::size_t>(given);
  const auto resolve = [&] {
    process_command found{command, in_resolved_directory(directory / find_program(command.front())), in_resolved_directory(directory / "")};
    if (std::error_code unknown; has_settings && std::filesystem::is_regular_file(directory / command[settings_at], unknown))
      found.words[settings_at] = in_resolved_directory(directory / command[settings_at]);
    return found;
  };
  // A link may be switched between two of the lookups.
  for (auto again = resolve(); again != current_; again = resolve()) current_ = again;

  program_.reset(::open(current_.executable.c_str(), O_PATH | O_CLOEXEC));
  kept_ = {current_.words, memory_file::path_of(program_), current_.directory};
  if (struct stat s{}; ::fstat(program_.get(), &s) == 0)
    program_id_ = std::to_string(s.st_dev) + " " + std::to_string(s.st_ino) + " " + std::to_string(s.st_mtim.tv_sec) + " " +
                  std::to_string(s.st_mtim.tv_nsec);
  if (std::error_code unknown; !has_settings || !std::filesystem::is_regular_file(current_.words[settings_at], unknown)) return;
  std::ostringstream text;
  text << std::ifstream(current_.words[settings_at], std::ios::binary).rdbuf();
  settings_text_ = std::move(text).str();
  kept_.words[settings_at] = settings_.emplace(settings_text_).path();
}

}  // namespace crema::launch
