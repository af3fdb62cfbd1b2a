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

/// Maps an LMDB error code or an errno value to a storage_errc.
storage_errc errc_of(int rc) noexcept;
/// Unless `rc` is 0, throws a storage_error whose message says what to do. `doing` is the phrase that follows "Cannot" in the message.
void check(int rc, const char* doing);

/// Converts without a copy. The cast is needed because LMDB takes a non-const pointer even for data that it only reads.
inline MDB_val to_val(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }
inline std::string_view to_view(const MDB_val& v) { return {static_cast<const char*>(v.mv_data), v.mv_size}; }

using owned_env = std::unique_ptr<MDB_env, process::c_deleter<mdb_env_close>>;
owned_env create_env(const char* doing);
/// An LMDB transaction that is aborted on destruction. To commit it, release the pointer.
using owned_txn = std::unique_ptr<MDB_txn, process::c_deleter<mdb_txn_abort>>;
owned_txn begin_txn(MDB_env* env, unsigned flags, const char* doing);

/// Rounds `bytes` up to a multiple of the memory page size.
std::uint64_t whole_pages(std::uint64_t bytes);
/// The length of an open file, and the available space on its disk. Both throw storage_error (io).
std::uint64_t length_of(int file);
std::uint64_t disk_bytes_free(int file);

/// Every stored value is followed by a four-byte checksum of its table, key and contents. So a read detects flipped bits, and a value that
/// is stored under the wrong key. FROZEN: docs/internals/formats/tables.md.
inline constexpr std::size_t check_bytes = 4;

/// Sets `out` to the value followed by its checksum.
void append_check(table t, std::string_view key, std::string_view value, std::string& out);
/// Returns the value without its checksum. On a mismatch, throws storage_error (corrupt), naming the table and key.
std::string_view checked_value(table t, std::string_view key, std::string_view stored, entry_namer name_entry = name_by_table);
/// Replaces the stored value of each entry with its checked_value().
void check_values(table t, std::span<entry_view> entries, entry_namer name_entry);
/// Returns the error message for damaged data: what is damaged, how that was detected, and what the operator should do.
std::string corruption_message(table t, const std::string& what, const std::string& why);

/// Identifies a file in its file system. Survives a rename or reboot; a copy has a different identity.
struct file_identity {
  std::uint64_t inode = 0;
  std::uint64_t birth_time_ns = 0;  ///< 0 if the file system does not report it

  bool may_be(const file_identity& other) const noexcept {
    return inode == other.inode && (birth_time_ns == other.birth_time_ns || birth_time_ns == 0 || other.birth_time_ns == 0);
  }
};
/// Throws storage_error (io).
file_identity identity_of(int file);

/// Records in a data file whether it is open. Format: docs/internals/formats/README.md.
///
/// A copy that is taken while a process writes the file may mix pages from several commits, yet look normal. To detect this, a process's
/// first commit stores this marker with the file's identity (inode and creation time), and closing resets the marker. If a file is marked
/// open but has a different identity, it was copied while in use or after a crash. It must be verified before use.
struct open_marker {
  bool open = false;
  file_identity file;
};

/// Stored in LMDB's main database, so it is independent of the tables. The zero byte keeps LMDB's tools from treating it as a table name.
/// FROZEN.
inline constexpr std::string_view open_marker_key{"opening\0", 8};

/// Returns the open marker, or nullopt if it is missing or unreadable. Throws storage_error.
std::optional<open_marker> read_mark(MDB_txn* txn);
void write_mark(MDB_txn* txn, const open_marker& mark);

/// Returns the file's memory mapping according to /proc/self/maps, or an empty span if it is not found. LMDB itself reports the address
/// (me_mapaddr) only for fixed maps.
std::span<std::byte> mapping_of(int file);

/// Maps zeros into memory in place of the missing end of a truncated file, up to `needed_bytes`. Otherwise a read beyond the file's end
/// would kill the process. The file is not modified. Nothing may write to the missing range while the zeros cover it.
class zero_padding {
 public:
  /// Throws storage_error (io).
  zero_padding(int file, std::uint64_t needed_bytes);

  /// Extends the file to `needed_bytes`, and maps the new part of the file in place of the zeros. Throws storage_error (io, full).
  void materialize();

 private:
  void map(int file, int flags, std::uint64_t from) const;

  int file_;
  std::uint64_t needed_bytes_;
  std::span<std::byte> hidden_;  // the part of the mapping that the zeros cover
};

/// Reserves disk blocks for the data file ahead of use.
///
/// Without preallocation, a full disk would first show up as a failed commit, which stops the process. Blocks are reserved in steps. If the
/// next step does not fit, has_capacity() returns false, and work in progress finishes in the reserved blocks. The file's length does not
/// change, so the reserved blocks are invisible to LMDB and are not copied.
///
/// On a file system without preallocation, a full disk is detected only by a commit. Thread-safe.
class preallocation {
 public:
  struct limits {
    /// How far ahead blocks are reserved. At least half of this stays reserved while the disk has space. 0 disables preallocation.
    std::uint64_t step_bytes = 0;
    std::uint64_t reserve_bytes = 0;  ///< the disk space that must remain free after a step
    std::uint64_t file_bytes_max = 0;
  };
  /// Releases blocks that a killed process had reserved. The file must stay open for this object's lifetime.
  preallocation(int file, const limits& l);
  /// Releases the unused blocks.
  ~preallocation();

  /// Reserves the next step if less than half a step is left, which takes about 0.1 ms. `used_bytes` is the end of the used part of the
  /// file.
  void reserve_ahead(std::uint64_t used_bytes) noexcept;

  bool has_capacity() const noexcept { return has_capacity_.load(std::memory_order_relaxed); }
  /// The size of the reserved blocks beyond `used_bytes`.
  std::uint64_t bytes_ahead(std::uint64_t used_bytes) const noexcept;

 private:
  bool reserve(std::uint64_t from, std::uint64_t bytes) noexcept;
  void release_unused() noexcept;

  const int file_;
  const limits limits_;
  const bool is_enabled_;              // `step_bytes` is not 0, and the file system supports preallocation
  mutex mutex_;                        // serializes reserve_ahead()
  std::atomic<std::uint64_t> end_{0};  // the file offset at which the reserved blocks end
  std::atomic<bool> has_capacity_{true};
};

struct copy_limits {
  std::uint64_t bytes_expected = 0;  ///< the approximate size of the copy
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
