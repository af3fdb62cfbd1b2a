// What crema does for LMDB's data file, and LMDB does not: each value has a checksum, the file says whether it was closed, it can be read
// where it is too short, its disk space is reserved ahead, and its copy can be stopped.
// First come LMDB's errors as storage errors, and owners of its handles. Private to storage/lmdb.
#pragma once

#include <lmdb.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/process/freed.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// For LMDB's error numbers, and the system's.
storage_errc errc_of(int rc) noexcept;
/// Throws a storage_error with what to do about it, unless rc is 0. `doing` completes "Cannot …".
void check(int rc, const char* doing);

/// LMDB takes void* for what it only reads.
inline MDB_val to_val(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
inline std::string_view to_view(const MDB_val& v) { return {static_cast<const char*>(v.mv_data), v.mv_size}; }

using owned_env = std::unique_ptr<MDB_env, process::freed<mdb_env_close>>;
owned_env create_env(const char* doing);
/// Aborted, unless it is released to be committed.
using owned_txn = std::unique_ptr<MDB_txn, process::freed<mdb_txn_abort>>;
owned_txn begin_txn(MDB_env* env, unsigned flags, const char* doing);

/// Rounded up to the pages of memory.
std::uint64_t whole_pages(std::uint64_t bytes);
/// Of an open file, and what its disk has left for us. Both throw storage_error (io).
std::uint64_t length_of(int file);
std::uint64_t disk_bytes_free(int file);

/// What stands behind every value on disk: four bytes of a hash of its table, its key and itself.
/// A bit that a disk, memory or a copy flipped is noticed when the value is read, and so is a value that stands under another key.
/// FROZEN: docs/formats/tables.md.
inline constexpr std::size_t check_bytes = 4;
/// Sets `out` to the value with its check behind it.
void append_check(table t, std::string_view key, std::string_view value, std::string& out);
/// The value without its check. Throws storage_error (corrupt), which names table and key, where the two do not match.
std::string_view checked_value(table t, std::string_view key, std::string_view stored);
/// The sentence for the operator: what is damaged, why that is known, and what to do.
std::string say_damaged(table t, const std::string& what, const std::string& why);

/// A file as its file system knows it: it stays the same when the file is renamed or the machine starts again, and no copy has it.
struct file_identity {
  std::uint64_t inode = 0;
  std::uint64_t born_ns = 0;  ///< 0: the file system does not tell

  bool may_be(const file_identity& other) const noexcept {
    return inode == other.inode && (born_ns == other.born_ns || born_ns == 0 || other.born_ns == 0);
  }
};
/// Throws storage_error (io).
file_identity identity_of(int file);

/// What a data file says of whether it is open. Format: docs/formats/README.md.
///
/// Problem: a copy of the file that was taken while a process wrote it may be torn, with pages of several commits, and looks like any
/// other. Solution: the first commit of a process notes that the file is open, and which file it is; a close notes that it is closed. An
/// open file that is another one than it says is such a copy, or one of a killed process's file: it has to be checked before it is used.
struct opening_mark {
  bool open = false;
  file_identity file;
};

/// In LMDB's own table of tables, so that it is part of the file whatever the tables hold. A name with a zero byte is not taken for a
/// table's by LMDB's tools. FROZEN.
inline constexpr std::string_view opening_mark_key{"opening\0", 8};

/// Nothing where there is none, or none that can be read. Throws storage_error.
std::optional<opening_mark> read_mark(MDB_txn* txn);
void write_mark(MDB_txn* txn, const opening_mark& mark);

/// Where the file is mapped: LMDB does not tell (me_mapaddr is for fixed maps), the kernel does. Empty where it cannot be read.
std::span<std::byte> mapping_of(int file);

/// Zeros in place of what a file that is too short does not have, up to `needed_bytes` of it: a touch there would end the process.
/// Writes nothing. For as long as the file is mapped and this lives, nobody may write there.
class zeros_behind_end {
 public:
  /// Throws storage_error (io).
  zeros_behind_end(int file, std::uint64_t needed_bytes);

  /// Gives the file those bytes, and shows it again where the zeros were. Throws storage_error (io, full).
  void become_real();

 private:
  void map(int file, int flags, std::uint64_t from) const;

  int file_;
  std::uint64_t needed_bytes_;
  std::span<std::byte> hidden_;  // of the map
};

/// Blocks of the disk that belong to the data file before it needs them.
///
/// Problem: a disk that runs full is noticed by the commit that finds no block, and then the process must end. Solution: a step of
/// blocks is reserved ahead of what is used. Where the disk has none left for the next step, has_room() says so, and what is under way
/// goes on in the blocks that are there. The file's length stays what is used: neither a copy nor LMDB sees them.
///
/// A file system that cannot reserve blocks has room until a commit finds none. Threads: any.
class preallocation {
 public:
  struct limits {
    std::uint64_t step_bytes = 0;     ///< at the most so much is ahead, at least half of it while there is room; 0: nothing
    std::uint64_t reserve_bytes = 0;  ///< a step leaves so much free on the disk
    std::uint64_t file_bytes_max = 0;
  };
  /// Gives back what a killed process had reserved. The file stays open until this is gone.
  preallocation(int file, const limits& l);
  /// Gives back what was not used.
  ~preallocation();

  /// Reserves the next step where it is time to. `used_bytes`: where the used part of the file ends. About 0.1 ms where it does.
  void look(std::uint64_t used_bytes) noexcept;

  bool has_room() const noexcept { return has_room_.load(std::memory_order_relaxed); }
  /// Of the blocks reserved, those beyond `used_bytes`.
  std::uint64_t bytes_ahead(std::uint64_t used_bytes) const noexcept;

 private:
  bool reserve(std::uint64_t from, std::uint64_t bytes) noexcept;
  void give_back() noexcept;

  const int file_;
  const limits limits_;
  const bool used_at_all_;             // there is a step, and the file system can reserve
  std::mutex mutex_;                   // one looks at a time
  std::atomic<std::uint64_t> end_{0};  // of the blocks reserved, from the file's beginning
  std::atomic<bool> has_room_{true};
};

struct copy_limits {
  std::uint64_t bytes_expected = 0;  ///< of the copy, about
  std::uint64_t leave_bytes = 0;     ///< so much stays free on the disk of the copy
  std::stop_token stop;
};

/// A compact copy of an open data file, made while it is written to.
///
/// Problem: LMDB writes its copy as fast as the disk takes it, whatever it leaves free, and cannot be stopped. Solution: LMDB writes into
/// a pipe, and what comes out of it is written in pieces: between two, the disk's room and the wish to stop are looked at. The copy has
/// another name until it is whole and on disk.
///
/// Into an empty directory; blocks. Throws storage_error: full (before anything was written, or on the way), stopped, io. Then nothing
/// is left of it.
void copy_data_file(MDB_env* env, const std::filesystem::path& directory, const copy_limits& limits);

}  // namespace crema::storage
