// A disk that can fail, for testing code that writes files. Linking the CMake library `faulty_disk` interposes open, write, fdatasync,
// rename and others, also for LMDB and the C++ library (file_calls.cpp), so production code runs unmodified. The real files hold what the
// program sees; disk_model tracks what would survive a power cut.
//
// The power cut model: a file's data and size are durable once the file is synced, or written with O_DSYNC or O_SYNC. A name is durable
// once its directory is synced. Every other write is independently kept, lost or torn. A torn write keeps a prefix, or any of its 512-byte
// sectors; within a sector, only the tail can be missing. A file may keep its new size without the data, and then contains zeros. Name
// changes survive independently or, for half of the seeds, in order, as on journaling file systems. A rename is one change. After a failed
// sync, a later successful sync does not make the data durable, because the kernel considers it clean.
//
// Not modelled: writes through a shared mapping, C's stdio (fwrite), other processes, and symbolic links below `root`. Thread-safe, except
// that restart() and the destructor need exclusive access.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>

namespace crema::testing {

/// Whether a restart loses or keeps all unsynced changes.
enum class unsynced : std::uint8_t { lost, kept };

/// Only one instance may exist in a process. The instance covers everything below `root`, which must exist. The initial contents of `root`
/// count as durable. Unlinked files are kept in a directory beside `root`.
class faulty_disk {
 public:
  explicit faulty_disk(const std::filesystem::path& root);
  ~faulty_disk();
  faulty_disk(const faulty_disk&) = delete;
  faulty_disk& operator=(const faulty_disk&) = delete;

  /// The number of modifying operations so far: writes, syncs, truncations, allocations, opens that create or empty a file, renames, links,
  /// unlinks and new directories. An operation is not counted if it could not succeed anyway (for example, the file does not exist), or if
  /// the power is already cut.
  std::uint64_t operations() const;
  std::uint64_t syncs() const;

  /// Makes the n-th operation since construction (1 is the first) fail with `error` and have no effect. As an exception, the data of a
  /// synchronous write that fails with EIO reaches the page cache and stays unsynced, as on Linux.
  void fail_operation(std::uint64_t n, int error);
  /// Makes all syncs fail with the errno value `error`. Pass 0 to let syncs succeed again.
  void fail_syncs(int error);
  /// From now on, syncs and synchronous writes report success without making anything durable, like a disk that ignores flush commands.
  void ignore_syncs();
  /// Like ignore_syncs(), for directories only: file contents become durable, names do not.
  void ignore_syncs_of_names();
  /// If the n-th operation is a write, it writes only its first `bytes` bytes.
  void short_write(std::uint64_t n, std::size_t bytes);
  /// Limits the total growth of all files to `bytes_left`, after which writes fail with ENOSPC. A write that fits only in part becomes a
  /// short write. Call this function again to change the limit.
  void fill_up(std::uint64_t bytes_left);
  void slow_down(std::chrono::microseconds per_sync);

  /// Cancels all planned faults and the space limit.
  void forget_faults();

  /// Cuts the power during the n-th operation, which may take effect fully, partly or not at all. That operation and all later operations
  /// fail with EIO.
  void cut_power_at(std::uint64_t n);
  void cut_power();
  bool has_power() const;

  /// Resets the files to their durable state, plus the unsynced changes that `seed` selects. Clears all faults, but not the operation
  /// count. Throws std::logic_error if a file is still open or mapped.
  void restart(std::uint64_t seed);
  void restart(unsynced all);
  /// Simulates a killed process without a power cut: unsynced changes stay unsynced, and all faults are cleared.
  void resume_after_kill();

  static void flip_bit(const std::filesystem::path& file, std::uint64_t byte, unsigned bit);

 private:
  struct state;
  friend struct disk_calls;
  const std::unique_ptr<state> state_;
};

}  // namespace crema::testing
