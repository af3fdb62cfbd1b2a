// The write-ahead log that all shards of a node share. Any thread may queue entries. One event loop writes all queued entries and syncs
// them together (group commit, ADR 138).
//
// These rules guarantee that a store never loses an entry that was reported as durable:
// - Entries are written in the order of their tickets, and a ticket is durable only after its sync. So a crash loses only the newest
//   entries, and leaves no gap.
// - A failed write or sync also fails all later tickets. The state of the disk is unknown then, and a second sync could hide the loss.
// - Each store has its own stream. A store that starts over gets a new stream, so its old entries cannot mix with its new entries.
// - A segment is deleted only when no stream needs it: each entry is released or durably copied, and none is retained for a snapshot. Only
//   write_ahead_log decides that, so the purge of one store cannot remove the entries of another store.
//
// The files are opened on first use, after the caller has locked the data directory. They are created when the first stream is added.
// Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/base/process/event_loop.hpp"
#include "core/base/process/mutex.hpp"
#include "storage/kv/log/write_ahead_log.hpp"
#include "storage/store.hpp"

namespace crema::storage {

struct stream_id {
  std::uint64_t log = 0;
  std::uint16_t number = 0;  ///< the stream's number within the log, from 1
};

class shared_log {
 public:
  /// The position of an entry in the queue: 1 for the first entry that was appended, 2 for the next, and so on.
  using ticket = std::uint64_t;

  /// `new_id` is a random id, used if a new log has to be created. Without `make_loop` there is no event loop, and is_durable() writes the
  /// queued entries itself.
  shared_log(std::filesystem::path directory, log_options options, std::uint64_t new_id, const process::loop_factory& make_loop = {});
  ~shared_log();

  const std::filesystem::path& directory() const noexcept { return directory_; }
  /// The underlying log, for releases, reads and purges. Call it only after a stream was resumed or added.
  std::shared_ptr<write_ahead_log> segments() const;

  // The next five functions block on disk I/O, and throw storage_error.
  /// Claims an existing stream, and returns its contents as write_ahead_log::contents_of() does. Returns nullopt if there is no log, or if
  /// the log does not have this stream.
  std::optional<stream_contents> resume(stream_id stream, std::uint64_t applied);
  /// Adds a new stream with the contents `first`, durably. The stream's first entry has the index `applied` + 1.
  stream_id add_stream(std::uint64_t applied, const stream_contents& first);
  /// Removes from the disk the streams that no store has claimed with resume() or add_stream(). Call it when all stores are open.
  void purge_unclaimed();
  /// Deletes the log in `log_directory`, unless that is this log and it is open.
  void discard(const std::filesystem::path& log_directory);
  void sync();

  /// Discards a stream. Call it only after the store that used the stream has durably stopped referring to it.
  void end_stream(std::uint16_t stream);
  /// Like end_stream(), but first removes the stream's bytes from the disk, in the background. Throws storage_error.
  void purge_stream(std::uint16_t stream);

  /// Queues a copy of the entry for the next write. Pass the returned ticket to is_durable().
  ticket append(const log_entry& entry);
  /// Like append(), but moves the payload instead of copying it.
  ticket append_owned(owned_entry entry);
  /// Returns whether all entries up to this ticket are durable. If they are not, `wake` is called later, when they have become durable or
  /// their write has failed. Throws storage_error if the write has failed.
  bool is_durable(ticket upto, const waker& wake);

 private:
  bool open() REQUIRES(writing_);
  process::instant step();
  bool write_queued();
  bool finish_purges();

  const std::filesystem::path directory_;
  const sync_runner run_sync_;
  log_options options_;

  mutable mutex writing_;  // also guards the writing side of the log
  std::uint64_t id_ GUARDED_BY(writing_);
  std::shared_ptr<write_ahead_log> log_ GUARDED_BY(writing_);
  std::set<std::uint16_t> claimed_ GUARDED_BY(writing_);

  mutex mutex_;  // never held while a callback runs
  std::vector<owned_entry> queued_ GUARDED_BY(mutex_);
  ticket last_ GUARDED_BY(mutex_) = 0, durable_ GUARDED_BY(mutex_) = 0;
  std::vector<std::pair<ticket, waker>> waiting_ GUARDED_BY(mutex_);
  // The pending purges: maps a stream to the result of begin_purge(), or to 0 before that call.
  std::map<std::uint16_t, std::uint64_t> purges_ GUARDED_BY(mutex_);
  std::exception_ptr failure_ GUARDED_BY(mutex_);

  std::atomic<bool> has_purge_failed_{false};  // a purge has failed, and the failure has been reported
  const std::shared_ptr<process::event_loop> loop_;
};

}  // namespace crema::storage
