// The options of a node's store, and of the stores that it is composed of (node_store.hpp).
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "storage/store.hpp"

namespace crema::process {
class loop_pool;
}

namespace crema::storage {

class commit_buffer;
class shared_log;

/// Describes a damaged entry in an error message. The store cannot do that itself: it does not know what its keys mean, and it must not
/// print them, because they may contain personal data.
using entry_namer = std::string (*)(table, std::string_view key);
inline std::string name_by_table(table t, std::string_view) { return "an entry in '" + std::string(name_of(t)) + "'"; }

struct lmdb_options {
  std::uint64_t map_bytes_max = 16ULL << 40U;  ///< the maximum size of the data file; see kv/lmdb/map_size.hpp
  /// A commit is rejected as `full` if less disk space than this is free. 0 disables the check.
  std::uint64_t reserve_bytes = 256ULL << 20U;
  unsigned readers_max = 2560;  ///< the maximum number of concurrent snapshots
  /// How much disk space is allocated ahead of the used part of the file. 0 disables preallocation.
  std::uint64_t preallocate_bytes = 64ULL << 20U;
  /// If true, the store creates and writes no file, so it works on read-only media.
  bool read_only = false;
  /// If true, the store is the target of a restore. Its directory is not served until the restore has finished.
  bool to_restore = false;
  bool must_exist = false;  ///< fail instead of creating a store
  /// The part of `map_bytes_max` that is reserved for work in progress. At most a quarter of `map_bytes_max` is reserved.
  std::uint64_t map_reserve_bytes = 32ULL << 20U;
  entry_namer name_entry = name_by_table;
  /// Called when a read or a scrub finds damaged data, on the thread that found the damage.
  std::function<void()> on_damage = [] {};
};

/// Wraps a disk sync, in order to measure or delay it. It must call `sync` exactly once.
using sync_runner = std::function<void(const std::function<void()>& sync)>;

struct log_options {
  std::uint64_t segment_bytes = 16ULL << 20U;  ///< the size of a segment file; a longer entry gets a segment of its own
  std::uint64_t reserve_bytes = 0;             ///< the disk space that must remain free after a new segment is created
  /// The maximum total size of released segments that are retained for lagging followers.
  std::uint64_t kept_bytes = 0;
  /// Retained segments are deleted when less disk space than this is free.
  std::uint64_t retention_free_bytes_min = 0;
  bool read_only = false;  ///< if true, no file is created or written
  /// If true, a background thread prepares the next segment in advance. If false, the segment is created when it is needed.
  bool ahead = true;
  sync_runner run_sync = [](const std::function<void()>& sync) { sync(); };
  /// Called when the removal of erased data from the log (a purge) can make progress and needs a call of compact(). It may be called on any
  /// thread.
  std::function<void()> on_purge = [] {};
  /// Called with the error message when the purge of a stream fails.
  std::function<void(const std::string&)> on_purge_error = [](const std::string&) {};
};

struct purge_options {
  std::filesystem::path directory;               ///< the store's directory; if empty, the store is never purged
  std::vector<std::filesystem::path> leftovers;  ///< directories with old copies of the data, which a purge deletes
  std::function<void(const store&)> on_purge;    ///< called during a purge to purge other files; may throw
  std::function<void(const std::string&)> on_error = [](const std::string&) {};
};

struct logged_options {
  log_options log;
  std::uint64_t new_log_id = 0;  ///< a random id, used if a new log has to be created
  /// A memtable is flushed when it reaches this size. With 0, a flush follows each commit.
  std::uint64_t flush_bytes = 32ULL << 20U;
  std::uint64_t memory_bytes_max = 128ULL << 20U;  ///< the maximum size of both memtables together
  /// A snapshot expires once this many bytes have been flushed since it was taken. The effective limit is at least 2 × `memory_bytes_max`.
  std::uint64_t snapshot_bytes_max = 1ULL << 30U;
  /// If true, a background thread flushes. If false, the commit that fills the memtable flushes it.
  bool flush_in_background = true;
  /// For offline commands: commits are not logged, and each flush marks the state store as closed. A crash or a failed flush therefore
  /// loses the commits since the last flush.
  bool skips_log = false;
  /// Called on the flushing thread, with the reason, when a flush runs out of space. The flush is retried later.
  std::function<void(const std::string&)> on_disk_full;
  /// Called on the flushing thread, with the reason, when a flush fails for any cause other than lack of space. No more writes are possible
  /// afterwards, but every acknowledged change is still in the log.
  std::function<void(const std::string&)> on_failure;
  /// Opens a copy that the state store's copy_to() has made, so that the contents of the memtables can be added to the copy.
  std::function<std::shared_ptr<store>(const std::filesystem::path&)> open_copy;
  purge_options purge;
  /// Receives each commit, including commits that are replayed from the log. May be null.
  std::shared_ptr<commit_buffer> recent_commits;
  /// The log that all shards of the node share. If null, the store opens the log in its own directory.
  std::shared_ptr<shared_log> node_log;
  /// The threads that run flushes; see make_flush_threads(). If null, the store starts its own thread.
  std::shared_ptr<process::loop_pool> flush_threads;
};

struct node_store_options {
  lmdb_options state;
  /// The log's `reserve_bytes` and `read_only` are ignored; log_options_of() takes them from `state`.
  logged_options log;
  std::size_t filter_bytes = 16U << 20U;  ///< the size of the Bloom filter over the index; 0 disables the filter
  /// Called once, on a background thread, when the Bloom filter has finished loading the index. The argument is an error message, or empty
  /// on success.
  std::function<void(const std::string&)> on_filter_loaded;
};

}  // namespace crema::storage
