// The on-disk store: one LMDB environment in its own directory.
//
// Uses LMDB's default durability: an fdatasync and a synchronous write of the meta page per commit. Allows one writing process or any
// number of readers (storage/kv/directory/data_directory). Writing requires a local file system. Read transactions are pooled, so a
// snapshot costs about a microsecond. Threads: see storage/store.hpp. A transaction must end on the thread that began it, and a thread can
// have only one open. Snapshots and transactions must not outlive the store.
#pragma once

#include <filesystem>
#include <memory>

#include "storage/settings.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// Opens or creates the store in `directory`. store::integrity_warning reports data that may be inconsistent. Throws storage_error: locked
/// (by another process), unsupported (a network file system), format (not a store), corrupt, full, io.
std::unique_ptr<store> open_lmdb(const std::filesystem::path& directory, const lmdb_options& options = {});

}  // namespace crema::storage
