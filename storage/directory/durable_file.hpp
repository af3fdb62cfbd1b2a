// Files and directories whose names survive a power cut, and which only their owner may read: what is in them is customers' data.
// A name is durable once its directory was synced; a file's sync does not cover it.
// Also the calls on open files that all stores share, and syncs that do not hold up a commit. Any thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

namespace crema::storage {

inline constexpr unsigned private_file_mode = 0600, private_directory_mode = 0700;

/// Owns an open file, and closes it. Negative: there is none.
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

/// open(2), private where it makes the file, and not inherited by children. Negative, with errno: it failed.
int open_private(const std::filesystem::path& path, int flags) noexcept;
/// False, with errno: it failed.
[[nodiscard]] bool write_all(int file, std::string_view bytes) noexcept;
/// Fewer than `bytes_max` only where the file ends. False, with errno: it failed.
[[nodiscard]] bool read_at(int file, std::uint64_t from, std::size_t bytes_max, std::string& into);
/// Throws storage_error (full, io) for the errno `why`. `doing` completes "Cannot …".
[[noreturn]] void refuse_file(std::string_view doing, const std::filesystem::path& path, int why);

/// Syncs a file's bytes or a directory's names. Throws storage_error (io).
void sync_path(const std::filesystem::path& path);

/// Makes the directory and whatever is missing above it, with durable names. One that is there stays as it is; the name of one that is
/// there and empty is made durable as well. Throws storage_error (io).
void make_private_directories(const std::filesystem::path& directory);

/// The same, for a copy. Throws storage_error: unsupported (it is not empty), io.
void make_empty_directory(const std::filesystem::path& directory);

/// Puts a file with this text in the place of `path`: all of it or, after a crash, what was there before. Throws storage_error (io).
void replace_file(const std::filesystem::path& path, std::string_view text);

/// Removes a file, where it is there. Its name may come back until its directory is synced. Throws storage_error (io).
void remove_file(const std::filesystem::path& path);

/// Gives a file its final name and makes that durable. Throws storage_error (io).
void rename_durably(const std::filesystem::path& from, const std::filesystem::path& to);

// Large writes that do not make a commit wait (docs/adr/0079).
//
// Problem: a sync hands all dirty pages of its file to the device at once, and the log's next sync waits behind them. Solution: they are
// written back in pieces first, one at a time.

/// Brings these bytes of the file to the device, but does not make them durable. False, with errno: a write failed, and a later sync will
/// not say so again.
[[nodiscard]] bool write_back_in_pieces(int file, std::uint64_t from, std::uint64_t to) noexcept;

/// For a library that writes and syncs in one call, as LMDB does. While this lives, the next sync of the file by this thread is paced,
/// if the program's fdatasync calls before_sync(), as that of app/serve/serve.cpp does.
class paced_sync {
 public:
  /// `old_bytes`: up to here few pages are written, and all behind it.
  paced_sync(int file, std::uint64_t old_bytes) noexcept;
  ~paced_sync();
  paced_sync(const paced_sync&) = delete;
  paced_sync& operator=(const paced_sync&) = delete;

  /// False, with errno: the sync has failed.
  [[nodiscard]] static bool before_sync(int file) noexcept;

 private:
  const int file_;
  const std::uint64_t old_bytes_;
};

}  // namespace crema::storage
