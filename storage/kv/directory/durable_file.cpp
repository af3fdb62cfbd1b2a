#include "storage/kv/directory/durable_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <string>
#include <utility>

#include "storage/store.hpp"

namespace crema::storage {

namespace {

namespace fs = std::filesystem;

// Returns the parent directory. For a bare name, such as "data" or "data/", that is the working directory.
fs::path parent_of(const fs::path& path) {
  const auto named = path.has_filename() ? path : path.parent_path();
  return named.has_parent_path() ? named.parent_path() : fs::path(".");
}

int open_or_reject(const fs::path& path, int flags) {
  const int file = open_private(path, flags);
  if (file < 0) throw_file_error("open", path, errno);
  return file;
}

// Makes the name of an existing, empty directory durable, because the process that created it may not have synced its parent. For a
// non-empty directory this was done earlier. The sync is skipped if the parent is not readable, which can happen when an operator created
// the directory.
void sync_name_of_empty(const fs::path& directory) {
  std::error_code error;
  const auto above = parent_of(directory);
  if (fs::is_empty(directory, error) && !error && access(above.c_str(), R_OK) == 0) sync_path(above);
}

thread_local const paced_sync* paced_on_this_thread = nullptr;

}  // namespace

void file_descriptor::reset(int file) noexcept {
  if (file_ >= 0) close(file_);
  file_ = file;
}

int open_private(const fs::path& path, int flags) noexcept { return open(path.c_str(), flags | O_CLOEXEC, private_file_mode); }

bool write_all(int file, std::string_view bytes) noexcept {
  while (!bytes.empty()) {
    const auto n = write(file, bytes.data(), bytes.size());
    if (n < 0 && errno != EINTR) return false;
    if (n > 0) bytes.remove_prefix(static_cast<std::size_t>(n));
  }
  return true;
}

bool read_at(int file, std::uint64_t from, std::size_t bytes_max, std::string& into) {
  into.resize(bytes_max);
  for (std::size_t done = 0; done < into.size();) {
    const auto n = pread(file, into.data() + done, into.size() - done, static_cast<off_t>(from + done));
    if (n < 0 && errno != EINTR) return false;
    if (n == 0) into.resize(done);
    if (n > 0) done += static_cast<std::size_t>(n);
  }
  return true;
}

void throw_file_error(std::string_view doing, const fs::path& path, int why) {
  throw storage_error(
      why == ENOSPC || why == EDQUOT ? storage_errc::full : storage_errc::io,
      "Cannot " + std::string(doing) + " " + path.string() + ": " + std::strerror(why) + "; check the disk and the write permissions.");
}

void sync_path(const fs::path& path) {
  const file_descriptor file(open_or_reject(path, O_RDONLY));
  if (fsync(file.get()) != 0) throw_file_error("sync", path, errno);
}

void make_private_directories(const fs::path& directory) {
  if (directory.empty()) return;
  if (fs::is_directory(directory)) return sync_name_of_empty(directory);
  const auto above = parent_of(directory);
  make_private_directories(above);
  if (mkdir(directory.c_str(), private_directory_mode) != 0 && !(errno == EEXIST && fs::is_directory(directory)))
    throw storage_error(storage_errc::io, "Cannot create the data directory " + directory.string() + ": " + std::strerror(errno) +
                                              "; choose a directory to which the user that runs this program may write.");
  sync_path(above);
}

void make_empty_directory(const fs::path& directory) {
  make_private_directories(directory);
  std::error_code error;
  if (!fs::is_empty(directory, error) || error)
    throw storage_error(storage_errc::unsupported,
                        "The directory " + directory.string() + " is not empty; a copy of the data needs a new or empty directory.");
}

void replace_file(const fs::path& path, std::string_view text, const std::string& extension) {
  const fs::path fresh = path.string() + extension;
  {
    const file_descriptor file(open_or_reject(fresh, O_WRONLY | O_CREAT | O_TRUNC));
    if (!write_all(file.get(), text)) throw_file_error("write", fresh, errno);
    if (fsync(file.get()) != 0) throw_file_error("sync", fresh, errno);
  }
  rename_durably(fresh, path);
}

void remove_file(const fs::path& path) {
  if (unlink(path.c_str()) != 0 && errno != ENOENT) throw_file_error("remove", path, errno);
}

void rename_durably(const fs::path& from, const fs::path& to) {
  if (std::rename(from.c_str(), to.c_str()) != 0) throw_file_error("rename", from, errno);
  sync_path(parent_of(to));
}

// The number of chunks is limited however large the file is, because each chunk costs one round trip to the device.
bool write_back_in_chunks(int file, std::uint64_t from, std::uint64_t to) noexcept {
  constexpr std::uint64_t piece_bytes_min = 512U << 10U, pieces_max = 128;
  // Skips the write-back if sync_file_range is unavailable, as in some sandboxes. The later sync still writes the data.
  if (sync_file_range(file, 0, 0, 0) != 0 && (errno == ENOSYS || errno == EPERM)) return true;
  for (const auto piece = std::max(piece_bytes_min, (to - from) / pieces_max); from < to; from += piece)
    if (sync_file_range(file, static_cast<off_t>(from), static_cast<off_t>(std::min(piece, to - from)),
                        SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) != 0)
      return false;
  return true;
}

paced_sync::paced_sync(int file, std::uint64_t old_bytes) noexcept : file_(file), old_bytes_(old_bytes) { paced_on_this_thread = this; }

paced_sync::~paced_sync() { paced_on_this_thread = nullptr; }

bool paced_sync::before_sync(int file) noexcept {
  if (paced_on_this_thread == nullptr || paced_on_this_thread->file_ != file) return true;
  const auto old_bytes = std::exchange(paced_on_this_thread, nullptr)->old_bytes_;
  struct stat found {};
  return fstat(file, &found) == 0 && write_back_in_chunks(file, 0, old_bytes) &&
         write_back_in_chunks(file, old_bytes, static_cast<std::uint64_t>(found.st_size));
}

}  // namespace crema::storage
