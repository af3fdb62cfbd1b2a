// The hooks through which file_calls.cpp passes each intercepted file call to the faulty disk. If a hook returns a value, that value is the
// result of the call, and errno is set. If a hook returns nullopt, the faulty disk has not handled the call, for example because the file
// is elsewhere, and the caller makes the real system call. Thread-safe.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string_view>

namespace crema::testing {

struct disk_calls {
  /// Does nothing. The function is defined in file_calls.cpp, so calling it forces the linker to take that file from a static library.
  static void link_file_calls() noexcept;
  /// Whether a faulty disk exists and the calling thread is not already inside it. Cheap enough to call for every file operation.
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
