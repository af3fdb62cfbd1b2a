// A disk that can fail, for tests of everything that writes files. Where a test binary links the CMake library `faulty_disk`, its own
// open, write, fdatasync, rename … stand before the C library's, also for LMDB and the C++ library (file_calls.cpp). So the code under
// test is the product's, as it is. The real files have what a program sees; disk_model knows what of it would survive a power cut.
//
// How a cut is modelled. Durable is a file's data and size once the file was synced, or was written through a descriptor with O_DSYNC or
// O_SYNC; a name once its directory was synced. Of the rest, each write is kept, lost or torn, whatever becomes of the others. A torn one
// leaves its beginning, or any of its sectors of 512 bytes: a sector is not torn in its middle, except that its rest may be missing. A
// file may have grown without what was written there: then zeros are there. Names are kept or lost one by one, or, in half of all seeds,
// in the order in which they were changed, as journaling file systems do; a rename is one change. What a failed sync left unsynced is not
// made durable by a later sync that succeeds: the kernel takes it for clean.
//
// Not seen: writes through a shared map, C's stdio (fwrite), and what another process does. Symbolic links are not known below `root`.
// Threads: any, at once; restart() and the destructor when nothing else uses the disk.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <memory>

namespace crema::testing {

/// What becomes of everything that was not synced.
enum class unsynced : std::uint8_t { lost, kept };

/// One at a time in a process. All below `root`, a directory that is there, is on it; what is there at first is durable. Beside `root` it
/// keeps a directory of its own, for files without a name.
class faulty_disk {
 public:
  explicit faulty_disk(const std::filesystem::path& root);
  ~faulty_disk();
  faulty_disk(const faulty_disk&) = delete;
  faulty_disk& operator=(const faulty_disk&) = delete;

  /// Operations so far that change something: writes, syncs, truncations, allocations, opens that create or empty a file, renames, links,
  /// unlinks, new directories. One that could not succeed anyway (no such file) does not count, nor one after the power was cut.
  std::uint64_t operations() const;
  std::uint64_t syncs() const;

  /// The n-th operation from the start (1 is the first) has no effect and fails with `error`, once. A synchronous write that fails with
  /// EIO is in the page cache and unsynced, as with Linux.
  void fail_operation(std::uint64_t n, int error);
  /// The next sync fails with `error`, and so on until it is 0.
  void fail_syncs(int error);
  /// From now on syncs succeed and do nothing, also those of synchronous writes: a disk that lies.
  void ignore_syncs();
  /// The same of directories only: names are not durable, what is in files is.
  void ignore_syncs_of_names();
  /// The n-th operation, a write, takes only so many bytes.
  void short_write(std::uint64_t n, std::size_t bytes);
  /// Files can grow by so many bytes together; then ENOSPC. A write that fits in part is cut short. Call again to make room.
  void fill_up(std::uint64_t bytes_left);
  void slow_down(std::chrono::microseconds per_sync);

  /// Nothing is planned any more, and there is room.
  void forget_faults();

  /// The n-th operation is under way when the power goes: it may have happened, or not, or in part. It and all after it fail with EIO.
  void cut_power_at(std::uint64_t n);
  void cut_power();
  bool has_power() const;

  /// The files become what is on the platter, the rest chosen by `seed`, and the disk works again without a fault; the count of operations
  /// goes on. Throws std::logic_error where a file of the disk is still open or mapped.
  void restart(std::uint64_t seed);
  void restart(unsynced all);
  /// The process was killed, not the machine: what is not synced stays so, and the disk works again without a fault.
  void go_on();

  static void flip_bit(const std::filesystem::path& file, std::uint64_t byte, unsigned bit);

 private:
  struct state;
  friend struct disk_calls;
  const std::unique_ptr<state> state_;
};

}  // namespace crema::testing
