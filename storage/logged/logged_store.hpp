// The store of a node: a commit is an entry of the log, and the state store follows.
//
//   write() ── commit ──▶ log, one sync ──▶ memtable ── read() sees it
//                                              │  a flush: in key order, one transaction, with the place up to which it goes
//                                              ▼
//                                         state store
//
// A memtable that has grown to `flush_bytes` is put aside and written to the state store, while a new one takes what comes; then the log
// lets go of what it held. A reader sees both memtables over the state store as one, as they were at one commit, and waits for nobody.
// What it sees is kept for it, so it is ended (storage_errc::expired) once `snapshot_bytes_max` were flushed since it began.
// Where flushes cannot keep up, each commit waits a little, the longer the more is in memory (flusher.hpp); at `memory_bytes_max` it waits
// for a flush.
// Opening it replays the log behind the state's place into memory. Closing it writes everything to the state store.
// A backup is a copy of the state store with what was in memory; the log brings it forward later (copy_to, update_copy).
//
// Threads: as storage/store.hpp says. One commit at a time.
// In a cluster the same store follows a log that several replicas agree on: replica_store.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/log/write_ahead_log.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// A node that stands alone has one shard, whose leader it has always been.
inline constexpr std::uint16_t the_shard = 0;
inline constexpr std::uint64_t the_term = 1;

/// How far a state store has come in which log: written with every flush.
struct state_place {
  std::uint64_t log_id = 0;
  std::uint64_t index = 0;    ///< entries up to this one are in the state
  bool closed = false;        ///< and there were no others when it was closed
  std::uint64_t copy_of = 0;  ///< of a copy that nobody else committed to: id of the log by which it can be brought forward
};

/// Nothing where none was ever written. Throws storage_error (corrupt).
std::optional<state_place> read_place(const snapshot& state);
void put_place(transaction& state, const state_place& place);

struct logged_options {
  log_options log;
  std::uint64_t new_log_id = 0;                    ///< random; of a log that is made
  std::uint64_t flush_bytes = 32ULL << 20U;        ///< of a memtable; 0: each commit is flushed before it ends
  std::uint64_t memory_bytes_max = 128ULL << 20U;  ///< of both memtables
  std::uint64_t snapshot_bytes_max = 1ULL << 30U;  ///< flushed while one snapshot is read; at least 2 × memory_bytes_max
  bool flush_beside = true;                        ///< on a thread of its own; false: by the commit that finds it time
  /// For a restore: commits are not logged. A crash, or a failed flush at the close, loses the latest ones; so reopen it, and look.
  bool skips_log = false;
  /// On the flushing thread, with the reason: a flush found no room, and is tried again when there is some.
  std::function<void(const std::string&)> on_no_room;
  /// The same: one failed otherwise, so nothing can be written any more. Everything that was answered is in the log.
  std::function<void(const std::string&)> on_failure;
  /// Opens what copy_to of the state store made, to write to it.
  std::function<std::shared_ptr<store>(const std::filesystem::path&)> open_copy;
};

/// Gives commits their numbers and makes them durable.
class commit_order {
 public:
  virtual ~commit_order() = default;
  /// Returns once readers of the store see the changes. Throws storage_error: then they may be seen later, or never.
  virtual void commit(std::string_view changes) = 0;
};

/// The store of a replica: others take part in the order of its commits, so the replica, which knows that order, applies them
/// (cluster/replica.hpp).
class replica_store : public store {
 public:
  /// The next entry, which is committed. One thread; a transaction may be open on another.
  virtual void apply(std::uint64_t index, std::string_view changes) = 0;
};

/// Adds to the changes of a term's first entry. By these rows, read_commits() tells committed entries from those that were replaced.
void append_term_start(std::string& changes, std::uint64_t index, std::uint64_t term);
/// Writes what read_commits() gave from the copy's own index on, in one transaction. False: the first is not the copy's last commit.
[[nodiscard]] bool apply_commits(store& copy, const std::vector<std::string>& commits);

/// `place`: how far `state` has come in which log. The caller applies what is committed in the log behind that.
/// Throws storage_error.
std::unique_ptr<replica_store> make_replica_store(std::shared_ptr<store> state, const state_place& place,
                                                  std::shared_ptr<write_ahead_log> log, const logged_options& options, commit_order& order);

/// Where the log of a data directory is.
std::filesystem::path log_directory_of(const std::filesystem::path& data);

/// `state`: a store of its own that is written to by nobody else. `directory`: of the log; made where `state` is new.
/// Throws storage_error: corrupt (the log is damaged, missing, or of other data), format, full, io.
std::unique_ptr<store> make_logged_store(std::shared_ptr<store> state, const std::filesystem::path& directory,
                                         const logged_options& options);

/// A state store with what follows in its log, to be read only: for a caller that knows which entries those are (cluster/replica.hpp).
/// `behind`: in their order, none left out. Throws storage_error (corrupt).
std::unique_ptr<store> make_store_to_read(std::shared_ptr<store> state, const state_place& place, const std::vector<log_entry>& behind,
                                          logged_options options);

}  // namespace crema::storage
