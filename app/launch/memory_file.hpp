#pragma once

#include <string>
#include <string_view>

#include "storage/kv/directory/durable_file.hpp"

namespace crema::launch {

/// A file that exists only in memory, and disappears when the launcher exits. The nodes open it by its path. Reading it cannot block on a
/// slow disk.
class memory_file {
 public:
  /// The constructor and replace() throw std::system_error.
  explicit memory_file(std::string_view text) { replace(text); }
  /// Replaces the content atomically: a reader gets either the old or the new text.
  void replace(std::string_view text);
  std::string path() const { return path_of(file_); }

  /// The path by which another process of this user opens a file of this process, even if the file has no name any more.
  static std::string path_of(const storage::file_descriptor& file);

 private:
  storage::file_descriptor file_;
};

}  // namespace crema::launch
