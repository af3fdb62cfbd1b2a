// The store that a node uses. Each commit becomes durable as one entry in the write-ahead log, and the state store (LMDB) is updated later.
//
//   write() ── commit ──▶ log, one sync ──▶ memtable ── read() sees it
//                                              │  flush: one transaction in key order, which also stores the log position
//                                              ▼
//                                         state store
//
// A memtable that reaches `flush_bytes` is replaced by a new one and flushed to the state store; then the log releases its entries. A
// reader sees both memtables merged over the state store, as of one commit, and never blocks. A snapshot pins its data, so it expires
// (storage_errc::expired) once `snapshot_bytes_max` have been flushed since it began.
// If flushes fall behind, commits are delayed more as memory fills (flusher.hpp). At `memory_bytes_max` they wait for a flush.
// Opening replays the log after the state's position into memory. Closing flushes everything.
// A backup is a copy of the state store plus the memtables.
//
// Threads: see storage/store.hpp. One commit at a time.
// On a node, a replica orders and applies the commits: see replica_store.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/process/loop_pool.hpp"
#include "storage/kv/log/shared_log.hpp"
#include "storage/kv/logged/purger.hpp"
#include "storage/settings.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The stream number of a state store that belongs to no log, such as a copy. Real streams are numbered from 1.
inline constexpr std::uint16_t no_stream = 0;
/// The term of commits that were not made by an elected leader, such as those of a benchmark.
inline constexpr std::uint64_t first_term = 1;

/// Identifies the log of a state store, and how much of that log the state store contains. It is written with every flush.
struct state_position {
  std::uint64_t log_id = 0;
  std::uint64_t index = 0;    ///< the state store contains all entries up to this index
  bool closed = false;        ///< if true, no later entries existed at shutdown, so the log is not needed
  std::uint64_t copy_of = 0;  ///< in an unmodified copy: the id of its source's log
  std::uint16_t stream = no_stream;

  static state_position in(stream_id of, std::uint64_t index) { return {of.log, index, false, 0, of.number}; }
};

/// Returns nullopt if the state store has never stored a position. Throws storage_error (corrupt).
std::optional<state_position> read_state_position(const snapshot& state);
void put_state_position(write_transaction& state, const state_position& place);

/// Creates a pool of threads that flush and purge stores.
std::shared_ptr<process::loop_pool> make_flush_threads(std::size_t count);

/// Assigns each commit its log index and makes it durable. On a node, the shard's replica implements this with Raft.
class commit_order {
 public:
  virtual ~commit_order() = default;
  /// Returns once readers of the store see the changes. If it throws storage_error, the outcome is unknown: the changes may become visible
  /// later, or never.
  virtual void commit(std::string_view changes) = 0;
  /// The non-blocking form of commit(); see write_transaction::try_commit().
  virtual bool try_commit(std::string_view changes, const waker& /*wake*/) {
    commit(changes);
    return true;
  }
};

/// A replica's store. Consensus decides the commit order, so the replica applies the commits (cluster/replica.hpp).
class replica_store : public store {
 public:
  /// Applies the next committed log entry. Call it from one thread at a time. A transaction may be open on another thread meanwhile.
  virtual void apply(std::uint64_t index, std::string_view changes) = 0;
  /// Declares that no further entry will be applied. When the store is destroyed, it marks the state store as closed, so the log is no
  /// longer needed.
  virtual void leave_log() noexcept = 0;
};

/// Updates a copy of a store, such as a backup: applies, in one transaction, the commits that the original made after it was copied.
void apply_commits(store& copy, const std::vector<std::string>& commits);

/// Creates the store of a replica. `place` is the position of `state` in `options.node_log`. The caller must apply the committed entries
/// after that position. Throws storage_error.
std::unique_ptr<replica_store> make_replica_store(std::shared_ptr<store> state, const state_position& place, const logged_options& options,
                                                  commit_order& order);

/// The path of the log's subdirectory in a data directory.
std::filesystem::path log_directory_of(const std::filesystem::path& data);
/// Like log_directory_of(), but for a shard directory that has no log of its own, returns the log of the node's directory.
std::filesystem::path find_log_directory(const std::filesystem::path& data);

/// Returns `options`. If they have no `node_log`, it is set to the log of this data directory.
logged_options with_node_log(logged_options options, const std::filesystem::path& data);
/// Returns the entries of `options.node_log` after `place`, or nullopt if the log does not have the stream. If the shard was brought from
/// another node and has that node's log in its directory, the stream is first moved to this node's log, and `place` is updated. Throws
/// storage_error.
std::optional<stream_contents> resume_stream(store& state, state_position& place, const std::filesystem::path& data,
                                             const logged_options& options);

/// Creates a store that works without Raft: it treats every entry of its log stream as committed. A serving node never uses it.
/// - Offline commands use it to read, or to write with `skips_log`.
/// - Tests and benchmarks use it to append directly to the shared log. That is rejected if the stream belongs to a replica.
///
/// `state` must have no other writer. If a log is needed and `options` has no `node_log`, the log is created in `directory`. Throws
/// storage_error: corrupt (the log is damaged, missing, or belongs to other data), format, full, io, unsupported.
std::unique_ptr<store> make_logged_store(std::shared_ptr<store> state, const std::filesystem::path& directory,
                                         const logged_options& options);

/// Creates a read-only store that shows a state store plus later log entries, which the caller selects (cluster/replica.hpp). `behind`
/// holds the entries that follow `place`, in order and without gaps. Throws storage_error (corrupt).
std::unique_ptr<store> make_store_to_read(std::shared_ptr<store> state, const state_position& place, const std::vector<log_entry>& behind,
                                          logged_options options);

}  // namespace crema::storage
