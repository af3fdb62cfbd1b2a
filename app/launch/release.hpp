// The program and the settings file as they are at one moment. It keeps both, so a node can go back to them after they were replaced.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/launch/memory_file.hpp"

namespace crema::launch {

class release {
 public:
  /// `command`: the program, as a shell looks it up, and its arguments, which may have `--config FILE`. Throws std::system_error.
  explicit release(std::vector<std::string> command);

  /// The kept program, for child_process.
  std::string executable() const { return memory_file::path_of(program_); }
  /// With the kept settings file.
  const std::vector<std::string>& command() const noexcept { return command_; }
  bool is_same(const release& other) const noexcept { return program_id_ == other.program_id_ && settings_text_ == other.settings_text_; }

 private:
  std::vector<std::string> command_;
  storage::file_descriptor program_;
  std::string program_id_, settings_text_;
  std::optional<memory_file> settings_;
};

}  // namespace crema::launch
