// A node's store: each commit is a log entry, and the state store is updated later.
//
//   write() ── commit ──▶ log, one sync ──▶ memtable ── read() sees it
//                                              │  a flush: in key order, one transaction, with the place up to which it goes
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

/// In the position of a state that is in no log, such as a copy. Streams are numbered from 1.
inline constexpr std::uint16_t no_stream = 0;
/// Of commits that no elected leader has made.
inline constexpr std::uint64_t first_term = 1;

/// A state store's log and its position in that log. Written with every flush.
struct state_position {
  std::uint64_t log_id = 0;
  std::uint64_t index = 0;    ///< entries up to this one are in the state
  bool closed = false;        ///< and there were no others when it was closed
  std::uint64_t copy_of = 0;  ///< in an unmodified copy: the id of its source's log
  std::uint16_t stream = no_stream;

  static state_position in(stream_id of, std::uint64_t index) { return {of.log, index, false, 0, of.number}; }
};

/// Nothing where none was ever written. Throws storage_error (corrupt).
std::optional<state_position> read_state_position(const snapshot& state);
void put_state_position(transaction& state, const state_position& place);

/// Threads that flush and purge stores.
std::shared_ptr<process::loop_pool> make_flush_threads(std::size_t count);

/// Gives commits their numbers and makes them durable.
class commit_order {
 public:
  virtual ~commit_order() = default;
  /// Returns once readers of the store see the changes. Throws storage_error: then they may be seen later, or never.
  virtual void commit(std::string_view changes) = 0;
  /// As transaction::try_commit().
  virtual bool try_commit(std::string_view changes, const waker& /*wake*/) {
    commit(changes);
    return true;
  }
};

/// A replica's store. Consensus decides the commit order, so the replica applies the commits (cluster/replica.hpp).
class replica_store : public store {
 public:
  /// The next entry, which is committed. One thread; a transaction may be open on another.
  virtual void apply(std::uint64_t index, std::string_view changes) = 0;
  /// No entry follows. From its end on, the state needs no log.
  virtual void leave_log() noexcept = 0;
};

/// Writes the next commits of its source to a copy, in one transaction.
void apply_commits(store& copy, const std::vector<std::string>& commits);

/// `place`: the position of `state` in `options.node_log`. The caller applies the committed entries after it. Throws storage_error.
std::unique_ptr<replica_store> make_replica_store(std::shared_ptr<store> state, const state_position& place, const logged_options& options,
                                                  commit_order& order);

/// Where the log of a data directory is.
std::filesystem::path log_directory_of(const std::filesystem::path& data);
/// Likewise, but a shard's directory without a log of its own uses that of its node.
std::filesystem::path find_log_directory(const std::filesystem::path& data);

/// `options`, with the log of this data directory as `node_log` if it has none.
logged_options with_node_log(logged_options options, const std::filesystem::path& data);
/// The entries of `options.node_log` after `place`. Nothing: the stream is not there. A shard that was brought from another node, with that
/// node's log in its directory, moves its stream to this node's log; that changes `place`. Throws storage_error.
std::optional<stream_contents> resume_stream(store& state, state_position& place, const std::filesystem::path& data,
                                             const logged_options& options);

/// A store without a replica, which takes every entry of its stream as committed. A serving node never uses it. Offline commands read, or
/// write with `skips_log`; test rigs and benchmarks append directly to the shared log, which is refused for the stream of a replica.
/// `state` must have no other writer. `directory`: where a log is made if one is needed, and `options` has no `node_log`.
/// Throws storage_error: corrupt (the log is damaged, missing, or belongs to other data), format, full, io, unsupported.
std::unique_ptr<store> make_logged_store(std::shared_ptr<store> state, const std::filesystem::path& directory,
                                         const logged_options& options);

/// A read-only view of a state store plus later log entries, which the caller selects (cluster/replica.hpp). `behind`: those entries, in
/// order and without gaps. Throws storage_error (corrupt).
std::unique_ptr<store> make_store_to_read(std::shared_ptr<store> state, const state_position& place, const std::vector<log_entry>& behind,
                                          logged_options options);

}  // namespace crema::storage
