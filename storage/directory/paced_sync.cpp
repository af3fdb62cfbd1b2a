#include "storage/directory/paced_sync.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace crema::storage {

namespace {
thread_local const paced_sync* paced_on_this_thread = nullptr;
}

// Few pieces, however large the file: each takes the device's latency.
bool write_back_in_pieces(int file, std::uint64_t from, std::uint64_t to) noexcept {
  constexpr std::uint64_t piece_bytes_min = 512U << 10U, pieces_max = 128;
  if (sync_file_range(file, 0, 0, 0) != 0 && (errno == ENOSYS || errno == EPERM)) return true;  // a sandbox without this call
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
  return fstat(file, &found) == 0 && write_back_in_pieces(file, 0, old_bytes) &&
         write_back_in_pieces(file, old_bytes, static_cast<std::uint64_t>(found.st_size));
}

}  // namespace crema::storage
