// Creates a directory for a test, by default below the system's temporary directory, and removes it at the end of the scope.
#pragma once

#include <stdlib.h>

#include <filesystem>
#include <stdexcept>
#include <string>

namespace crema::tests {

struct temporary_directory {
  explicit temporary_directory(const std::filesystem::path& above = std::filesystem::temp_directory_path()) {
    auto pattern = (above / "crema-test-XXXXXX").string();
    if (mkdtemp(pattern.data()) == nullptr) throw std::runtime_error("cannot make " + pattern);
    path = pattern;
  }
  ~temporary_directory() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  temporary_directory(const temporary_directory&) = delete;
  temporary_directory& operator=(const temporary_directory&) = delete;

  std::filesystem::path path;
};

}  // namespace crema::tests
