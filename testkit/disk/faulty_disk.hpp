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

/// The fate of all unsynced changes.
enum class unsynced : std::uint8_t { lost, kept };

/// Only one instance per process. It covers everything below `root`, which must exist; the initial contents are durable. Unlinked files are
/// kept in a directory beside `root`.
class faulty_disk {
 public:
  explicit faulty_disk(const std::filesystem::path& root);
  ~faulty_disk();
  faulty_disk(const faulty_disk&) = delete;
  faulty_disk& operator=(const faulty_disk&) = delete;

  /// The number of modifying operations so far: writes, syncs, truncations, allocations, opens that create or empty a file, renames, links,
  /// unlinks, new directories. One that could not succeed anyway (no such file) does not count, nor one after the power was cut.
  std::uint64_t operations() const;
  std::uint64_t syncs() const;

  /// The n-th operation from the start (1 is the first) has no effect and fails with `error`, once. A synchronous write that fails with
  /// EIO is in the page cache and unsynced, as with Linux.
  void fail_operation(std::uint64_t n, int error);
  /// All syncs fail with `error`, until this is called with 0.
  void fail_syncs(int error);
  /// From now on syncs succeed and do nothing, also those of synchronous writes: a disk that lies.
  void ignore_syncs();
  /// Like ignore_syncs(), for directories only: file contents become durable, names do not.
  void ignore_syncs_of_names();
  /// The n-th operation, a write, writes only `bytes` bytes.
  void short_write(std::uint64_t n, std::size_t bytes);
  /// Files can grow by `bytes_left` in total; then ENOSPC. A write that fits in part is cut short. Call again to make room.
  void fill_up(std::uint64_t bytes_left);
  void slow_down(std::chrono::microseconds per_sync);

  /// Cancels all planned faults and the space limit.
  void forget_faults();

  /// Cuts the power during the n-th operation, which may take effect fully, partly or not at all. It and all later operations fail with
  /// EIO.
  void cut_power_at(std::uint64_t n);
  void cut_power();
  bool has_power() const;

  /// Resets the files to their durable state, plus the unsynced changes that `seed` selects. Clears all faults, but not the operation
  /// count. Throws std::logic_error if a file is still open or mapped.
  void restart(std::uint64_t seed);
  void restart(unsynced all);
  /// Simulates a killed process without a power cut: unsynced changes stay unsynced, and all faults are cleared.
  void go_on();

  static void flip_bit(const std::filesystem::path& file, std::uint64_t byte, unsigned bit);

 private:
  struct state;
  friend struct disk_calls;
  const std::unique_ptr<state> state_;
};

}  // namespace crema::testing
