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

/// Calls `sync` once, and may measure or delay it.
using sync_runner = std::function<void(const std::function<void()>& sync)>;

struct log_options {
  std::uint64_t segment_bytes = 16ULL << 20U;  ///< an entry that is longer gets a segment of its own
  std::uint64_t reserve_bytes = 0;             ///< free disk space that a new segment must leave
  std::uint64_t kept_bytes = 0;                ///< maximum size of retained, released segments
  std::uint64_t retention_free_bytes_min = 0;  ///< they are deleted below this much free disk space
  bool read_only = false;                      ///< nothing is made or written
  bool ahead = true;                           ///< the next segment is made ready by a thread of its own; false: when it is needed
  sync_runner run_sync = [](const std::function<void()>& sync) { sync(); };
  std::function<void()> on_purge = [] {};  ///< a purge can go on, and needs compact(). Called on any thread
  std::function<void(const std::string&)> on_purge_error = [](const std::string&) {};  ///< the purge of a stream has failed
};

struct purge_options {
  std::filesystem::path directory;               ///< of the data; empty: the store is never purged
  std::vector<std::filesystem::path> leftovers;  ///< are deleted
  std::function<void(const store&)> on_purge;    ///< purges other files; may throw
  std::function<void(const std::string&)> on_error = [](const std::string&) {};
};

struct logged_options {
  log_options log;
  std::uint64_t new_log_id = 0;                    ///< random; of a log that is made
  std::uint64_t flush_bytes = 32ULL << 20U;        ///< of a memtable; 0: each commit is flushed before it ends
  std::uint64_t memory_bytes_max = 128ULL << 20U;  ///< of both memtables
  std::uint64_t snapshot_bytes_max = 1ULL << 30U;  ///< flushed while one snapshot is read; at least 2 × memory_bytes_max
  bool flush_in_background = true;                 ///< on a background thread; false: inside the triggering commit
  /// For offline commands: commits are not logged, and each flush leaves a closed state. A crash or a failed flush loses the latest ones.
  bool skips_log = false;
  /// Called on the flushing thread, with the reason, when a flush runs out of space. The flush is retried later.
  std::function<void(const std::string&)> on_disk_full;
  /// Likewise for any other flush error, after which no writes are possible. Every acknowledged change is in the log.
  std::function<void(const std::string&)> on_failure;
  /// Opens what copy_to of the state store made, to write to it.
  std::function<std::shared_ptr<store>(const std::filesystem::path&)> open_copy;
  purge_options purge;
  std::shared_ptr<commit_buffer> recent_commits;      ///< gets each commit, also those that are replayed; may be null
  std::shared_ptr<shared_log> node_log;               ///< null: the store opens the log of its directory
  std::shared_ptr<process::loop_pool> flush_threads;  ///< null: it has its own. See make_flush_threads()
};

struct node_store_options {
  lmdb_options state;
  logged_options log;                     ///< reserve and read_only are those of `state`
  std::size_t filter_bytes = 16U << 20U;  ///< size of the Bloom filter over the index; 0: none
  /// Called once, on a background thread, when the filter has loaded the index. The argument is an error message, or empty.
  std::function<void(const std::string&)> filter_learnt;
};

}  // namespace crema::storage
