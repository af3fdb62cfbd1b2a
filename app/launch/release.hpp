// A release: the program and its settings file as they were at one moment. This class holds the program's file open and copies the
// settings, so that a node can roll back to them after the files have been replaced.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/launch/memory_file.hpp"

namespace crema::launch {

class release {
 public:
  /// `command` is the program, which is looked up as a shell does, and its arguments, which may include `--config FILE`. Throws
  /// std::system_error.
  explicit release(std::vector<std::string> command);

  /// Returns a path to this release's program, for child_process.
  std::string executable() const { return memory_file::path_of(program_); }
  /// Returns the command, with `--config` pointing to this release's copy of the settings file.
  const std::vector<std::string>& command() const noexcept { return command_; }
  bool is_same(const release& other) const noexcept { return program_id_ == other.program_id_ && settings_text_ == other.settings_text_; }

 private:
  std::vector<std::string> command_;
  storage::file_descriptor program_;
  std::string program_id_, settings_text_;
  std::optional<memory_file> settings_;
};

}  // namespace crema::launch
