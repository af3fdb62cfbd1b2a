// Features that Crema adds to LMDB's data file: value checksums, a clean-shutdown mark, safe reads of a truncated file, preallocation, and
// a cancellable copy. Also maps LMDB errors to storage errors, and wraps LMDB handles. Private to storage/kv/lmdb.
#pragma once

#include <lmdb.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>

#include "core/base/process/c_deleter.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/kv/lmdb/lmdb_store.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// For LMDB's error numbers, and the system's.
storage_errc errc_of(int rc) noexcept;
/// Throws a storage_error with what to do about it, unless rc is 0. `doing` completes "Cannot …".
void check(int rc, const char* doing);

/// LMDB takes void* for what it only reads.
inline MDB_val to_val(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
inline std::string_view to_view(const MDB_val& v) { return {static_cast<const char*>(v.mv_data), v.mv_size}; }

using owned_env = std::unique_ptr<MDB_env, process::c_deleter<mdb_env_close>>;
owned_env create_env(const char* doing);
/// Aborted, unless it is released to be committed.
using owned_txn = std::unique_ptr<MDB_txn, process::c_deleter<mdb_txn_abort>>;
owned_txn begin_txn(MDB_env* env, unsigned flags, const char* doing);

/// Rounded up to the pages of memory.
std::uint64_t whole_pages(std::uint64_t bytes);
/// The length of an open file, and the available space on its disk. Both throw storage_error (io).
std::uint64_t length_of(int file);
std::uint64_t disk_bytes_free(int file);

/// Every stored value is followed by a four-byte checksum of its table, key and contents. So a read detects flipped bits, and a value that
/// is stored under the wrong key. FROZEN: docs/formats/tables.md.
inline constexpr std::size_t check_bytes = 4;

/// Sets `out` to the value followed by its checksum.
void append_check(table t, std::string_view key, std::string_view value, std::string& out);
/// Returns the value without its checksum. On a mismatch, throws storage_error (corrupt), naming the table and key.
std::string_view checked_value(table t, std::string_view key, std::string_view stored, entry_namer name_entry = name_by_table);
/// The sentence for the operator: what is damaged, why that is known, and what to do.
std::string corruption_message(table t, const std::string& what, const std::string& why);

/// Identifies a file in its file system. Survives a rename or reboot; a copy has a different identity.
struct file_identity {
  std::uint64_t inode = 0;
  std::uint64_t birth_time_ns = 0;  ///< 0: the file system does not tell

  bool may_be(const file_identity& other) const noexcept {
    return inode == other.inode && (birth_time_ns == other.birth_time_ns || birth_time_ns == 0 || other.birth_time_ns == 0);
  }
};
/// Throws storage_error (io).
file_identity identity_of(int file);

/// Records in a data file whether it is open. Format: docs/formats/README.md.
///
/// A copy taken while a process writes the file may be torn, with pages from several commits, yet look normal. So a process's first commit
/// stores this mark with the file's identity, and closing marks the file as closed. A file that is marked open under a different identity
/// is such a copy, or a copy of a killed process's file. It must be verified before use.
struct open_marker {
  bool open = false;
  file_identity file;
};

/// Stored in LMDB's main database, so it is independent of the tables. The zero byte keeps LMDB's tools from treating it as a table name.
/// FROZEN.
inline constexpr std::string_view open_marker_key{"opening\0", 8};

/// Nothing where there is none, or none that can be read. Throws storage_error.
std::optional<open_marker> read_mark(MDB_txn* txn);
void write_mark(MDB_txn* txn, const open_marker& mark);

/// The file's memory mapping according to the kernel; LMDB reports me_mapaddr only for fixed maps. Empty if unavailable.
std::span<std::byte> mapping_of(int file);

/// Maps zeros over the missing end of a truncated file, up to `needed_bytes`, because an access there would kill the process. Does not
/// modify the file. That range must not be written while the file is mapped and this object exists.
class zero_padding {
 public:
  /// Throws storage_error (io).
  zero_padding(int file, std::uint64_t needed_bytes);

  /// Extends the file by those bytes, and maps it in place of the zeros. Throws storage_error (io, full).
  void materialize();

 private:
  void map(int file, int flags, std::uint64_t from) const;

  int file_;
  std::uint64_t needed_bytes_;
  std::span<std::byte> hidden_;  // of the map
};

/// Reserves disk blocks for the data file ahead of use.
///
/// Otherwise a full disk would first show up as a failed commit, which stops the process. Blocks are reserved in steps. If the next step
/// does not fit, has_capacity() returns false, and work in progress finishes in the reserved blocks. The file length does not change, so
/// neither LMDB nor a copy sees them.
///
/// On a file system without preallocation, a full disk is detected only by a commit. Thread-safe.
class preallocation {
 public:
  struct limits {
    std::uint64_t step_bytes = 0;     ///< maximum reserved ahead; at least half of it while space lasts; 0: disabled
    std::uint64_t reserve_bytes = 0;  ///< free disk space that a step must leave
    std::uint64_t file_bytes_max = 0;
  };
  /// Releases blocks that a killed process had reserved. The file must stay open for this object's lifetime.
  preallocation(int file, const limits& l);
  /// Releases the unused blocks.
  ~preallocation();

  /// Reserves the next step if it is due, which takes about 0.1 ms. `used_bytes`: the end of the used part of the file.
  void look(std::uint64_t used_bytes) noexcept;

  bool has_capacity() const noexcept { return has_capacity_.load(std::memory_order_relaxed); }
  /// Of the blocks reserved, those beyond `used_bytes`.
  std::uint64_t bytes_ahead(std::uint64_t used_bytes) const noexcept;

 private:
  bool reserve(std::uint64_t from, std::uint64_t bytes) noexcept;
  void give_back() noexcept;

  const int file_;
  const limits limits_;
  const bool is_enabled_;              // there is a step, and the file system can reserve
  mutex mutex_;                        // serializes look()
  std::atomic<std::uint64_t> end_{0};  // of the blocks reserved, from the file's beginning
  std::atomic<bool> has_capacity_{true};
};

struct copy_limits {
  std::uint64_t bytes_expected = 0;  ///< of the copy, about
  std::uint64_t free_bytes_min = 0;  ///< free space to leave on the target disk
  std::stop_token stop;
};

/// Makes a compacted online copy of an open data file.
///
/// LMDB's own copy ignores free space and cannot be cancelled. So LMDB writes into a pipe, and this function writes the output in chunks,
/// checking free space and the stop token between them. The copy has a temporary name until it is complete and durable.
///
/// The directory must be empty. Blocks. Throws storage_error (full, stopped, io), and then leaves no partial copy.
void copy_data_file(MDB_env* env, const std::filesystem::path& directory, const copy_limits& limits);

}  // namespace crema::storage
