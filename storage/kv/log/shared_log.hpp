// The write-ahead log of all shards of a node. Any thread queues entries; one loop writes and syncs all that have gathered
// (docs/adr/0138).
//
// Why no store loses an entry that it was told is durable:
// - Entries are written in the order of their tickets, and a ticket counts only after its sync. So a crash loses only a suffix.
// - A failed write or sync fails all later tickets, too. The state of the disk is unknown then, and a second sync could hide that.
// - Each store has a stream of its own. One that begins anew gets a new stream, so entries of its past never meet its present ones.
// - A segment goes only when no stream needs it: each entry is released or durably copied, and none is retained for a snapshot. Only
//   write_ahead_log decides that, so no purge of one store can take the entries of another.
//
// The files are opened on first use, when the caller has locked the data directory, and made with the first stream. Thread-safe.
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
  std::uint16_t number = 0;  ///< from 1
};

class shared_log {
 public:
  /// Counts the queued entries.
  using ticket = std::uint64_t;

  /// `new_id`: random; of the log, if it is made. Without `make_loop`, is_durable() does the loop's work.
  shared_log(std::filesystem::path directory, log_options options, std::uint64_t new_id, const process::loop_factory& make_loop = {});
  ~shared_log();

  const std::filesystem::path& directory() const noexcept { return directory_; }
  /// For releases, reads and purges. Call it once a stream was resumed or added.
  std::shared_ptr<write_ahead_log> segments() const;

  // These wait for the disk, and throw storage_error.
  /// As write_ahead_log::contents_of(). Nothing: this is another log, or there is none.
  std::optional<stream_contents> resume(stream_id stream, std::uint64_t applied);
  /// Durable when it returns. Its first entry has the index after `applied`.
  stream_id add_stream(std::uint64_t applied, const stream_contents& first);
  /// Purges the streams that were neither resumed nor added. Call it when all stores are open.
  void purge_unclaimed();
  /// Deletes the log in this directory, unless that is this one and it is in use.
  void discard(const std::filesystem::path& log_directory);
  void sync();

  /// Once no state refers to the stream any more, durably.
  void end_stream(std::uint16_t stream);
  /// Likewise, but first removes its bytes from the disk, in the background. Throws storage_error.
  void purge_stream(std::uint16_t stream);

  ticket append(const log_entry& entry);
  /// Likewise, without copying the payload.
  ticket append_owned(owned_entry entry);
  /// Whether all entries up to this one are durable. If not, it calls `wake` when they are, or have failed. Throws storage_error then.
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

  mutex mutex_;  // no callbacks under it
  std::vector<owned_entry> queued_ GUARDED_BY(mutex_);
  ticket last_ GUARDED_BY(mutex_) = 0, durable_ GUARDED_BY(mutex_) = 0;
  std::vector<std::pair<ticket, waker>> waiting_ GUARDED_BY(mutex_);
  std::map<std::uint16_t, std::uint64_t> purges_ GUARDED_BY(mutex_);  // by stream; 0: not begun
  std::exception_ptr failure_ GUARDED_BY(mutex_);

  std::atomic<bool> has_purge_failed_{false};  // and that was reported
  const std::shared_ptr<process::event_loop> loop_;
};

}  // namespace crema::storage
