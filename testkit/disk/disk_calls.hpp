// What file_calls.cpp asks of the disk before it makes a call. An answer is what the caller gets, errno set; nothing: make the call, it is
// none of the disk's. Any thread.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string_view>

namespace crema::testing {

struct disk_calls {
  /// Does nothing. It is defined beside the replaced calls, so that the linker takes them from a static library.
  static void link_file_calls() noexcept;
  /// False, at the price of a load: there is no disk.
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
