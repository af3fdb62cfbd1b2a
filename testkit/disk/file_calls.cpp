// Interposes the C library's functions that modify files, also for shared libraries. Each function passes the call to the faulty disk if
// one exists, and otherwise makes the system call. C's stdio does not write through these functions, so the faulty disk sees an fopen but
// not the writes that follow.
#include <sys/sendfile.h>
#include <sys/uio.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdarg>
#include <cstdio>
#include <string>
#include <string_view>

#include "testkit/disk/disk_calls.hpp"
#include "testkit/disk/raw_file_calls.hpp"

using crema::testing::disk_calls;
namespace raw = crema::testing::raw;

void disk_calls::link_file_calls() noexcept {}

namespace {

int open_at(int directory, const char* path, int flags, mode_t mode) {
  if (const auto answer = disk_calls::open_at(directory, path, flags, mode)) return *answer;
  return raw::open_at(directory, path, flags, mode);
}

ssize_t write_some(int file, const void* bytes, std::size_t count) {
  if (const auto answer = disk_calls::write(file, std::nullopt, {static_cast<const char*>(bytes), count})) return *answer;
  return raw::write(file, bytes, count);
}

ssize_t write_some_at(int file, const void* bytes, std::size_t count, off_t at) {
  if (const auto answer = disk_calls::write(file, at, {static_cast<const char*>(bytes), count})) return *answer;
  return raw::pwrite(file, bytes, count, at);
}

std::string joined(const iovec* parts, int count) {
  std::string all;
  for (int i = 0; i < count; ++i) all.append(static_cast<const char*>(parts[i].iov_base), parts[i].iov_len);
  return all;
}

// The kernel takes the offset in two halves, of which the second is 0 on 64 bits.
ssize_t write_parts_at(int file, const iovec* parts, int count, off_t at, int flags) {
  if (disk_calls::active() && count > 0) {
    const auto place = at == -1 ? std::nullopt : std::optional(at);
    if (const auto answer = disk_calls::write(file, place, joined(parts, count))) return *answer;
  }
  return syscall(SYS_pwritev2, file, parts, count, at, 0, flags);
}

int sync_file(int file, long call) {
  if (const auto answer = disk_calls::sync(file)) return *answer;
  return static_cast<int>(syscall(call, file));
}

int resize(int file, off_t bytes) {
  if (const auto answer = disk_calls::resize(file, bytes)) return *answer;
  return static_cast<int>(syscall(SYS_ftruncate, file, bytes));
}

int resize(const char* path, off_t bytes) {
  if (const auto answer = disk_calls::resize(path, bytes)) return *answer;
  return static_cast<int>(syscall(SYS_truncate, path, bytes));
}

int allocate(int file, int mode, off_t at, off_t bytes) {
  if (const auto answer = disk_calls::allocate(file, mode, at, bytes)) return *answer;
  return raw::allocate(file, mode, at, bytes);
}

int rename_to(int from, const char* old_path, int to, const char* new_path, unsigned flags) {
  if (const auto answer = disk_calls::rename_at(from, old_path, to, new_path, flags)) return *answer;
  return raw::rename_at(from, old_path, to, new_path, flags);
}

int unlink_from(int directory, const char* path, int flags) {
  if (const auto answer = disk_calls::unlink_at(directory, path, flags)) return *answer;
  return raw::unlink_at(directory, path, flags);
}

int link_to(int from, const char* old_path, int to, const char* new_path, int flags) {
  if (const auto answer = disk_calls::link_at(from, old_path, to, new_path, flags)) return *answer;
  return raw::link_at(from, old_path, to, new_path, flags);
}

int make_directory(int directory, const char* path, mode_t mode) {
  if (const auto answer = disk_calls::make_directory_at(directory, path, mode)) return *answer;
  return raw::make_directory_at(directory, path, mode);
}

mode_t mode_of(int flags, va_list more) {
  const bool given = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
  return given ? va_arg(more, mode_t) : 0;
}

// Copies with write(), so that the disk model sees the data.
ssize_t copy_by_writing(int from, off_t* from_at, int to, off_t* to_at, std::size_t count) {
  std::array<char, 65536> buffer{};
  const auto wanted = std::min(count, buffer.size());
  const auto n = from_at != nullptr ? pread(from, buffer.data(), wanted, *from_at) : read(from, buffer.data(), wanted);
  if (n <= 0) return n;
  const auto bytes = static_cast<std::size_t>(n);
  const auto done = to_at != nullptr ? write_some_at(to, buffer.data(), bytes, *to_at) : write_some(to, buffer.data(), bytes);
  if (done < 0) return done;
  if (from_at == nullptr && done < n) lseek(from, done - n, SEEK_CUR);
  if (from_at != nullptr) *from_at += done;
  if (to_at != nullptr) *to_at += done;
  return done;
}

bool is_regular(int file) {
  struct stat s {};
  return fstat(file, &s) == 0 && S_ISREG(s.st_mode);
}

FILE* open_stream(const char* path, const char* mode) {
  const std::string_view text(mode);
  const auto has = [&](char c) { return text.find(c) != std::string_view::npos; };
  int flags = has('+') ? O_RDWR : has('r') ? O_RDONLY : O_WRONLY;
  if (has('w')) flags |= O_CREAT | O_TRUNC;
  if (has('a')) flags |= O_CREAT | O_APPEND;
  if (has('x')) flags |= O_EXCL;
  if (has('e')) flags |= O_CLOEXEC;
  constexpr mode_t all_may_read_and_write = 0666;
  const int file = open_at(AT_FDCWD, path, flags, all_may_read_and_write);
  return file < 0 ? nullptr : fdopen(file, mode);
}

}  // namespace

extern "C" {

int open(const char* path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  const auto mode = mode_of(flags, more);
  va_end(more);
  return open_at(AT_FDCWD, path, flags, mode);
}

int open64(const char* path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  const auto mode = mode_of(flags, more);
  va_end(more);
  return open_at(AT_FDCWD, path, flags, mode);
}

int openat(int directory, const char* path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  const auto mode = mode_of(flags, more);
  va_end(more);
  return open_at(directory, path, flags, mode);
}

int openat64(int directory, const char* path, int flags, ...) {
  va_list more;
  va_start(more, flags);
  const auto mode = mode_of(flags, more);
  va_end(more);
  return open_at(directory, path, flags, mode);
}

int creat(const char* path, mode_t mode) { return open_at(AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode); }
int creat64(const char* path, mode_t mode) { return open_at(AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode); }
FILE* fopen(const char* path, const char* mode) { return open_stream(path, mode); }
FILE* fopen64(const char* path, const char* mode) { return open_stream(path, mode); }

ssize_t write(int file, const void* bytes, std::size_t count) { return write_some(file, bytes, count); }
ssize_t pwrite(int file, const void* bytes, std::size_t count, off_t at) { return write_some_at(file, bytes, count, at); }
ssize_t pwrite64(int file, const void* bytes, std::size_t count, off64_t at) { return write_some_at(file, bytes, count, at); }
ssize_t writev(int file, const iovec* parts, int count) {
  if (disk_calls::active() && count > 0)
    if (const auto answer = disk_calls::write(file, std::nullopt, joined(parts, count))) return *answer;
  return syscall(SYS_writev, file, parts, count);
}
ssize_t pwritev(int file, const iovec* parts, int count, off_t at) { return write_parts_at(file, parts, count, at, 0); }
ssize_t pwritev64(int file, const iovec* parts, int count, off64_t at) { return write_parts_at(file, parts, count, at, 0); }
ssize_t pwritev2(int file, const iovec* parts, int count, off_t at, int flags) { return write_parts_at(file, parts, count, at, flags); }
ssize_t pwritev64v2(int file, const iovec* parts, int count, off64_t at, int flags) {
  return write_parts_at(file, parts, count, at, flags);
}

ssize_t sendfile(int to, int from, off_t* at, std::size_t count) noexcept {
  if (disk_calls::active() && is_regular(to)) return copy_by_writing(from, at, to, nullptr, count);
  return syscall(SYS_sendfile, to, from, at, count);
}
ssize_t sendfile64(int to, int from, off64_t* at, std::size_t count) noexcept { return sendfile(to, from, at, count); }
ssize_t copy_file_range(int from, off64_t* from_at, int to, off64_t* to_at, std::size_t count, unsigned flags) {
  if (disk_calls::active()) return copy_by_writing(from, from_at, to, to_at, count);
  return syscall(SYS_copy_file_range, from, from_at, to, to_at, count, flags);
}

int fsync(int file) { return sync_file(file, SYS_fsync); }
int fdatasync(int file) { return sync_file(file, SYS_fdatasync); }

int ftruncate(int file, off_t bytes) noexcept { return resize(file, bytes); }
int ftruncate64(int file, off64_t bytes) noexcept { return resize(file, bytes); }
int truncate(const char* path, off_t bytes) noexcept { return resize(path, bytes); }
int truncate64(const char* path, off64_t bytes) noexcept { return resize(path, bytes); }
int fallocate(int file, int mode, off_t at, off_t bytes) { return allocate(file, mode, at, bytes); }
int fallocate64(int file, int mode, off64_t at, off64_t bytes) { return allocate(file, mode, at, bytes); }
int posix_fallocate(int file, off_t at, off_t bytes) { return allocate(file, 0, at, bytes) == 0 ? 0 : errno; }
int posix_fallocate64(int file, off64_t at, off64_t bytes) { return allocate(file, 0, at, bytes) == 0 ? 0 : errno; }

int rename(const char* from, const char* to) noexcept { return rename_to(AT_FDCWD, from, AT_FDCWD, to, 0); }
int renameat(int from, const char* old_path, int to, const char* new_path) noexcept { return rename_to(from, old_path, to, new_path, 0); }
int renameat2(int from, const char* old_path, int to, const char* new_path, unsigned flags) noexcept {
  return rename_to(from, old_path, to, new_path, flags);
}
int unlink(const char* path) noexcept { return unlink_from(AT_FDCWD, path, 0); }
int unlinkat(int directory, const char* path, int flags) noexcept { return unlink_from(directory, path, flags); }
int rmdir(const char* path) noexcept { return unlink_from(AT_FDCWD, path, AT_REMOVEDIR); }
int remove(const char* path) noexcept {
  struct stat s {};
  const bool is_directory = lstat(path, &s) == 0 && S_ISDIR(s.st_mode);
  return unlink_from(AT_FDCWD, path, is_directory ? AT_REMOVEDIR : 0);
}
int link(const char* from, const char* to) noexcept { return link_to(AT_FDCWD, from, AT_FDCWD, to, 0); }
int linkat(int from, const char* old_path, int to, const char* new_path, int flags) noexcept {
  return link_to(from, old_path, to, new_path, flags);
}
int mkdir(const char* path, mode_t mode) noexcept { return make_directory(AT_FDCWD, path, mode); }
int mkdirat(int directory, const char* path, mode_t mode) noexcept { return make_directory(directory, path, mode); }

}  // extern "C"
