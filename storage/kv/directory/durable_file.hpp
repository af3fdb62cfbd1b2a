// Creates files and directories that survive a power failure and that only their owner can read, since they hold customer data. A file's
// name is durable only after its directory is synced. Also has the file I/O helpers that all stores share, and paced syncs that do not
// delay commits. Thread-safe.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

namespace crema::storage {

inline constexpr unsigned private_file_mode = 0600, private_directory_mode = 0700;

/// Owns and closes a file descriptor. A negative value means no file.
class file_descriptor {
 public:
  explicit file_descriptor(int file = -1) noexcept : file_(file) {}
  ~file_descriptor() { reset(); }
  file_descriptor(const file_descriptor&) = delete;
  file_descriptor& operator=(const file_descriptor&) = delete;

  int get() const noexcept { return file_; }
  void reset(int file = -1) noexcept;

 private:
  int file_;
};

/// open(2) with close-on-exec, and owner-only permissions for a new file. On failure, returns a negative value and sets errno.
int open_private(const std::filesystem::path& path, int flags) noexcept;
/// Writes all bytes, and continues after a short write. On failure, returns false and sets errno.
[[nodiscard]] bool write_all(int file, std::string_view bytes) noexcept;
/// Reads up to `bytes_max` bytes at offset `from`, and fewer only at the end of the file. On failure, returns false and sets errno.
[[nodiscard]] bool read_at(int file, std::uint64_t from, std::size_t bytes_max, std::string& into);
/// Throws storage_error (full, io) for the errno value `why`. `doing` is the verb that follows "Cannot" in the message, such as "open".
[[noreturn]] void throw_file_error(std::string_view doing, const std::filesystem::path& path, int why);

/// Calls fsync, which makes a file's contents or a directory's entries durable. Throws storage_error (io).
void sync_path(const std::filesystem::path& path);

/// Durably creates the directory and any missing parents. An existing directory is left unchanged; if it is empty, its name is synced too.
/// Throws storage_error (io).
void make_private_directories(const std::filesystem::path& directory);

/// Like make_private_directories(), but the directory must be empty, because it will receive a copy. Throws storage_error: unsupported (the
/// directory is not empty), io.
void make_empty_directory(const std::filesystem::path& directory);

/// Atomically replaces `path`: after a crash it has either the old or the new contents. Throws storage_error (io). The temporary file
/// gets `extension`, which must differ between processes that may replace the file at the same time.
void replace_file(const std::filesystem::path& path, std::string_view text, const std::string& extension = ".new");

/// Removes a file if it exists. The removal is durable only after the directory is synced. Throws storage_error (io).
void remove_file(const std::filesystem::path& path);

/// Gives a file its final name and makes that durable. Throws storage_error (io).
void rename_durably(const std::filesystem::path& from, const std::filesystem::path& to);

// The following functions write large amounts of data without delaying commits (ADR 44).
//
// A sync hands all dirty pages of its file to the device at once, and the next sync of the write-ahead log would wait behind them. To avoid
// that, the pages are first written back in small chunks, one chunk at a time.

/// Writes this byte range to the device, without making it durable. On failure, returns false and sets errno; a later sync does not report
/// that error again.
[[nodiscard]] bool write_back_in_chunks(int file, std::uint64_t from, std::uint64_t to) noexcept;

/// Paces the sync of a library that writes and syncs in one call, as LMDB does. While this object exists, this thread's next sync of the
/// file first writes the dirty pages back in chunks. That works only if the program wraps fdatasync and calls before_sync(), as
/// app/serve/running_node.cpp does.
class paced_sync {
 public:
  /// `old_bytes` is the file's used size before the write. The bytes below that size and the newly appended bytes are written back
  /// separately, because the old part has few dirty pages, while every page of the new part is dirty.
  paced_sync(int file, std::uint64_t old_bytes) noexcept;
  ~paced_sync();
  paced_sync(const paced_sync&) = delete;
  paced_sync& operator=(const paced_sync&) = delete;

  /// Writes the file back in chunks if this thread has a paced_sync for it. On failure, returns false and sets errno; the sync must then
  /// count as failed.
  [[nodiscard]] static bool before_sync(int file) noexcept;

 private:
  const int file_;
  const std::uint64_t old_bytes_;
};

}  // namespace crema::storage
