#pragma once

#include <filesystem>
#include <utility>

namespace crema::storage {

/// A path for temporary files. The constructor removes whatever an earlier process left there, and the destructor removes everything.
struct scratch_directory {
  explicit scratch_directory(std::filesystem::path at) : path(std::move(at)) { std::filesystem::remove_all(path); }
  ~scratch_directory() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  scratch_directory(const scratch_directory&) = delete;
  scratch_directory& operator=(const scratch_directory&) = delete;

  const std::filesystem::path path;
};

}  // namespace crema::storage
