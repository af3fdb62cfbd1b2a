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
/// On failure, returns false and sets errno.
[[nodiscard]] bool write_all(int file, std::string_view bytes) noexcept;
/// Reads fewer than `bytes_max` only at the end of the file. On failure, returns false and sets errno.
[[nodiscard]] bool read_at(int file, std::uint64_t from, std::size_t bytes_max, std::string& into);
/// Throws storage_error (full, io) for the errno `why`. `doing` completes "Cannot …".
[[noreturn]] void throw_file_error(std::string_view doing, const std::filesystem::path& path, int why);

/// Syncs a file's bytes or a directory's names. Throws storage_error (io).
void sync_path(const std::filesystem::path& path);

/// Durably creates the directory and any missing parents. An existing directory is left unchanged; if it is empty, its name is synced too.
/// Throws storage_error (io).
void make_private_directories(const std::filesystem::path& directory);

/// The same, for a copy. Throws storage_error: unsupported (it is not empty), io.
void make_empty_directory(const std::filesystem::path& directory);

/// Atomically replaces `path`: after a crash it has either the old or the new contents. Throws storage_error (io).
void replace_file(const std::filesystem::path& path, std::string_view text);

/// Removes a file if it exists. The removal is durable only after the directory is synced. Throws storage_error (io).
void remove_file(const std::filesystem::path& path);

/// Gives a file its final name and makes that durable. Throws storage_error (io).
void rename_durably(const std::filesystem::path& from, const std::filesystem::path& to);

// Large writes that do not make a commit wait (docs/adr/0044).
//
// Problem: a sync hands all dirty pages of its file to the device at once, and the log's next sync waits behind them. Solution: they are
// written back in pieces first, one at a time.

/// Writes this byte range to the device, without making it durable. On failure, returns false and sets errno; a later sync does not report
/// that error again.
[[nodiscard]] bool write_back_in_chunks(int file, std::uint64_t from, std::uint64_t to) noexcept;

/// For a library that writes and syncs in one call, as LMDB does. While this lives, the next sync of the file by this thread is paced,
/// if the program's fdatasync calls before_sync(), as that of app/serve/serve.cpp does.
class paced_sync {
 public:
  /// `old_bytes`: few pages are dirty before this offset, and all pages after it.
  paced_sync(int file, std::uint64_t old_bytes) noexcept;
  ~paced_sync();
  paced_sync(const paced_sync&) = delete;
  paced_sync& operator=(const paced_sync&) = delete;

  /// On failure, returns false and sets errno; the sync then counts as failed.
  [[nodiscard]] static bool before_sync(int file) noexcept;

 private:
  const int file_;
  const std::uint64_t old_bytes_;
};

}  // namespace crema::storage
