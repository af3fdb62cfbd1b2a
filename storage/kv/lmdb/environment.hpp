// One open LMDB environment: its tables, its pool of read transactions, and the checks that guard writes (free space, earlier failures,
// integrity). Private to storage/kv/lmdb.
//
// Threads: readers from any thread; one writer at a time, which LMDB's own mutex enforces.
#pragma once

#include <lmdb.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "core/base/process/mutex.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"
#include "storage/kv/lmdb/data_file.hpp"
#include "storage/kv/lmdb/lmdb_store.hpp"

namespace crema::storage {

class environment {
 public:
  /// Opens or creates the environment. Pass `lock` if this process already holds the directory's lock.
  environment(const std::filesystem::path& directory, const lmdb_options& options, std::shared_ptr<directory_lock> lock = nullptr);
  ~environment();

  MDB_dbi dbi(table t) const noexcept { return tables_[static_cast<std::size_t>(t)]; }

  /// Returns a read transaction that sees the latest commit. An idle transaction from the pool is reused if there is one.
  MDB_txn* acquire_reader();
  void release_reader(MDB_txn* reader) noexcept;

  /// The entry for this name in LMDB's main database, as `reader` sees it. For a table, it locates the table's pages.
  std::optional<std::string_view> main_database_entry(MDB_txn* reader, std::string_view name) const;
  entry_namer name_entry() const noexcept { return options_.name_entry; }
  void report_damage() const { options_.on_damage(); }
  int file() const noexcept { return file_; }
  std::size_t page_bytes() const noexcept { return page_bytes_; }

  /// Begins a write transaction. Throws std::logic_error if this thread already has one, since LMDB would deadlock. Throws storage_error if
  /// the data have an integrity warning, an earlier write has failed, or the environment is read-only.
  MDB_txn* begin_write();
  /// Commits the transaction. The transaction is ended even if this throws storage_error.
  void commit(MDB_txn* writer, bool changed);
  void abort(MDB_txn* writer) noexcept;

  void copy_to(const std::filesystem::path& directory, const std::stop_token& stop);
  store_usage usage();
  shortage current_shortage() const noexcept;
  void reclaim_space() noexcept;
  void trim() noexcept;

  std::string integrity_warning() const;
  void accept();

  /// Creates an empty environment in `directory`, as the target of store::rewrite(). Throws storage_error, also if the disk has no space
  /// for a copy of this environment.
  std::shared_ptr<environment> make_successor(const std::filesystem::path& directory);
  /// Replaces this environment's data file with the file of the closed successor in `directory`, and returns a new environment for it.
  /// Afterwards this environment can only be read, even if the call throws storage_error.
  std::shared_ptr<environment> replace_by(const std::filesystem::path& directory);

 private:
  void open_env();
  void grow_map();
  void make_tables();
  void open_existing();
  void open_tables(MDB_txn* reader);
  void check_open_marker(MDB_txn* reader);
  [[noreturn]] void reject_torn(const std::string& why) const;
  bool is_truncated(MDB_txn* reader) const;
  std::uint64_t used_bytes() const noexcept;
  void require_disk_space() const;
  bool has_panicked() const noexcept;
  void mark_closed() noexcept;
  void mark_complete();

  std::filesystem::path directory_;
  lmdb_options options_;
  std::shared_ptr<directory_lock> lock_;
  file_descriptor directory_file_;
  owned_env env_;
  mdb_filehandle_t file_ = -1;
  std::optional<zero_padding> zeros_;
  std::uint64_t page_bytes_ = 0;
  std::uint64_t map_reserve_bytes_ = 0;
  std::optional<preallocation> preallocation_;  // declared after env_, because its destructor needs the open file
  MDB_dbi list_of_tables_ = 0;
  std::array<MDB_dbi, table_count> tables_{};

  mutex mutex_;
  std::vector<MDB_txn*> idle_ GUARDED_BY(mutex_);
  std::size_t readers_made_ GUARDED_BY(mutex_) = 0;

  std::atomic<std::thread::id> writing_{};  // the thread that has a write transaction open
  // A write or sync failed, so the contents of the disk are unknown until the environment is opened again.
  std::atomic<bool> broken_ = false;
  std::atomic<bool> near_limit_ = false;
  std::atomic<bool> in_doubt_ = false;  // the data may be inconsistent, so writes are rejected until accept() is called
  std::atomic<bool> marked_open_ = false;

  mutex marker_mutex_;  // serializes marking the directory as complete
  std::atomic<bool> is_marked_complete_ = false;
};

}  // namespace crema::storage
