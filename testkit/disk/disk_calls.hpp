// The hooks through which file_calls.cpp offers each call to the faulty disk. A returned value is the call's result, with errno set.
// nullopt means that the file is not on that disk, and the real call is made. Thread-safe.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string_view>

namespace crema::testing {

struct disk_calls {
  /// Does nothing. It is defined beside the replaced calls, so that the linker takes them from a static library.
  static void link_file_calls() noexcept;
  /// Whether a faulty disk exists. Costs one load.
  static bool active() noexcept;

  static std::optional<int> open_at(int directory, const char* path, int flags, mode_t mode);
  static std::optional<ssize_t> write(int file, std::optional<off_t> at, std::string_view bytes);
  static std::optional<int> sync(int file);
  static std::optional<int> resize(int file, off_t bytes);
  static std::optional<int> resize(const char* path, off_t bytes);
  static std::optional<int> allocate(int file, int mode, off_t at, off_t bytes);
  static std::optional<int> rename_at(int from, const char* old_path, int to, const char* new_path, unsigned flags);
  static std::optional<int> unlink_at(int directory, const char* path, int flags);
  static std::optional<int> link_at(int from, const char* old_path, int to, const char* new_path, int flags);
  static std::optional<int> make_directory_at(int directory, const char* path, mode_t mode);
};

}  // namespace crema::testing
