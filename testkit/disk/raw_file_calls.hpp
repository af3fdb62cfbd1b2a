// Raw system calls that bypass the interposed functions. They report errors by -1 and errno.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>

namespace crema::testing::raw {

inline int open_at(int directory, const char* path, int flags, mode_t mode) {
  return static_cast<int>(syscall(SYS_openat, directory, path, flags, mode));
}
inline int close(int file) { return static_cast<int>(syscall(SYS_close, file)); }
inline ssize_t write(int file, const void* bytes, std::size_t count) { return syscall(SYS_write, file, bytes, count); }
inline ssize_t pwrite(int file, const void* bytes, std::size_t count, off_t at) { return syscall(SYS_pwrite64, file, bytes, count, at); }
inline int truncate(int file, std::uint64_t bytes) { return static_cast<int>(syscall(SYS_ftruncate, file, bytes)); }
inline int allocate(int file, int mode, off_t at, off_t bytes) { return static_cast<int>(syscall(SYS_fallocate, file, mode, at, bytes)); }
inline int rename_at(int from, const char* old_path, int to, const char* new_path, unsigned flags) {
  return static_cast<int>(syscall(SYS_renameat2, from, old_path, to, new_path, flags));
}
inline int unlink_at(int directory, const char* path, int flags) { return static_cast<int>(syscall(SYS_unlinkat, directory, path, flags)); }
inline int link_at(int from, const char* old_path, int to, const char* new_path, int flags) {
  return static_cast<int>(syscall(SYS_linkat, from, old_path, to, new_path, flags));
}
inline int make_directory_at(int directory, const char* path, mode_t mode) {
  return static_cast<int>(syscall(SYS_mkdirat, directory, path, mode));
}

class descriptor {
 public:
  explicit descriptor(int file) : file_(file) {}
  ~descriptor() {
    if (file_ >= 0) raw::close(file_);
  }
  descriptor(const descriptor&) = delete;
  descriptor& operator=(const descriptor&) = delete;
  int get() const { return file_; }
  explicit operator bool() const { return file_ >= 0; }

 private:
  const int file_;
};

}  // namespace crema::testing::raw
