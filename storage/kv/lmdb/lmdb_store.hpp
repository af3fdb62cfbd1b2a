// The on-disk store: one LMDB environment in its own directory.
//
// Uses LMDB's default durability: an fdatasync and a synchronous write of the meta page per commit. Allows one writing process or any
// number of readers (storage/kv/directory/data_directory). Writing requires a local file system. Read transactions are pooled, so a
// snapshot costs about a microsecond. Threads: see storage/store.hpp. A transaction must end on the thread that began it, and a thread can
// have only one open. Snapshots and transactions must not outlive the store.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>

#include "storage/store.hpp"

namespace crema::storage {

/// Names a damaged entry for an operator. The store does not know what its keys mean, and they may contain personal data.
using entry_namer = std::string (*)(table, std::string_view key);
inline std::string name_by_table(table t, std::string_view) { return "an entry in '" + std::string(name_of(t)) + "'"; }

struct lmdb_options {
  std::uint64_t map_bytes_max = 64ULL << 30U;      ///< what the data file may grow to; address space, not memory
  std::uint64_t reserve_bytes = 256ULL << 20U;     ///< a commit that finds less free disk space is refused as `full`; 0: not checked
  unsigned readers_max = 512;                      ///< snapshots at one time
  std::uint64_t preallocate_bytes = 64ULL << 20U;  ///< disk space reserved ahead of what is used; 0: none
  bool read_only = false;                          ///< creates, locks and writes nothing: for read-only media
  bool to_restore = false;                         ///< into a new directory, which is not served before that has ended
  bool must_exist = false;                         ///< fail instead of creating a store
  std::uint64_t map_reserve_bytes = 32ULL << 20U;  ///< part of map_bytes_max kept for work in progress; at most a quarter
  entry_namer name_entry = name_by_table;
  std::function<void()> on_damage = [] {};  ///< a read or a scrub has found some; called on its thread
};

/// Opens or creates the store in `directory`. store::integrity_warning reports data that may be inconsistent. Throws storage_error: locked
/// (by another process), unsupported (a network file system), format (not a store), corrupt, full, io.
std::unique_ptr<store> open_lmdb(const std::filesystem::path& directory, const lmdb_options& options = {});

}  // namespace crema::storage
