// Large writes that do not make a commit wait (docs/adr/0079).
//
// Problem: a sync hands all dirty pages of its file to the device at once, and the log's next sync waits behind them. Solution: they are
// written back in pieces first, one at a time.
#pragma once

#include <cstdint>

namespace crema::storage {

/// Brings these bytes of the file to the device, but does not make them durable. False, with errno: a write failed, and a later sync will
/// not say so again.
[[nodiscard]] bool write_back_in_pieces(int file, std::uint64_t from, std::uint64_t to) noexcept;

/// For a library that writes and syncs in one call, as LMDB does. While this lives, the next sync of the file by this thread is paced,
/// if the program's fdatasync calls before_sync(), as that of app/main.cpp does.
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
