// A release: the program, its settings file and its working directory as they were at one moment. Links are resolved once, so all three
// belong together. This class holds the program's file open and copies the settings, so that a node can roll back to them after the files
// have been replaced.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "app/launch/child_process.hpp"
#include "app/launch/memory_file.hpp"

namespace crema::launch {

class release {
 public:
  /// `command` is the program, which is looked up as a shell does, and its arguments, which may include `--config FILE`. Relative paths
  /// begin at `directory`. Throws std::system_error.
  release(std::vector<std::string> command, const std::filesystem::path& directory);

  /// How to start the release from its files.
  const process_command& current() const noexcept { return current_; }
  /// How to start the release from the open program and the copy of the settings.
  const process_command& kept() const noexcept { return kept_; }
  bool is_same(const release& other) const noexcept { return program_id_ == other.program_id_ && settings_text_ == other.settings_text_; }

 private:
  process_command current_, kept_;
  storage::file_descriptor program_;
  std::string program_id_, settings_text_;
  std::optional<memory_file> settings_;
};

}  // namespace crema::launch
