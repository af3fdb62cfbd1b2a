// Owns the memtables and flushes them to the state store. Private to storage/kv/logged.
//
// The committing thread rotates the memtable when it is full. A background loop writes it out, then releases it and its part of the log. A
// flush that runs out of space is retried when space is available. Any other failure stops all writes.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/process/mutex.hpp"
#include "storage/kv/logged/logged_store.hpp"
#include "storage/kv/memtable/memtable.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// The memory usage that a commit sees during a flush.
struct memory_load {
  std::uint64_t free_bytes = 0;  ///< commits are not delayed up to this size
  std::uint64_t bytes_max = 0;
  std::uint64_t active_bytes = 0;    ///< of the memtable that takes commits
  std::uint64_t active_commits = 0;  ///< in it
  std::uint64_t flushing_bytes = 0;
  std::chrono::nanoseconds flush_time{0};  ///< of the whole flush, as far as is known
};

/// Backpressure: the delay of a commit when flushes fall behind, so that each commit waits briefly and none waits for a whole flush.
/// Returns nullopt to wait until usage is below `bytes_max`. Pure.
std::optional<std::chrono::nanoseconds> commit_delay(const memory_load& m) noexcept;

/// The memtable that takes commits, and the one that is being flushed.
struct in_memory {
  std::shared_ptr<memtable> active;
  std::shared_ptr<const memtable> flushing;  ///< may be null

  layers as_published() const;
  std::uint64_t bytes() const noexcept { return active->bytes() + (flushing ? flushing->bytes() : 0); }
};

/// Writes all changes and the resulting log position in one transaction. Throws storage_error.
void flush_to_store(store& into, const layer& what, const state_position& place);

class flusher {
 public:
  /// `active`: what the log has and the state does not.
  flusher(std::shared_ptr<store> state, std::shared_ptr<write_ahead_log> log, stream_id stream, std::shared_ptr<memtable> active,
          const logged_options& options);
  ~flusher() { stop(); }

  /// Any thread.
  std::shared_ptr<const in_memory> now() const {
    const lock_guard guard(pointer_mutex_);
    return now_;
  }
  std::uint64_t memory_bytes() const noexcept { return memory_bytes_.load(std::memory_order_relaxed); }
  /// Whether a commit would wait now, and how long all have waited so far. Any thread.
  bool slows_commits() const noexcept { return memory_bytes() > free_bytes() && !no_capacity_.load(std::memory_order_relaxed); }
  std::chrono::nanoseconds commits_waited() const noexcept { return std::chrono::nanoseconds(waited_ns_.load(std::memory_order_relaxed)); }
  /// Since this was opened. Any thread.
  std::uint64_t flushed_bytes() const noexcept { return flushed_bytes_.load(std::memory_order_relaxed); }
  /// The flushed_bytes() value beyond which a snapshot taken now expires. One or two consecutive flushes never expire a new snapshot.
  std::uint64_t expiry_from_now() const noexcept {
    return flushed_bytes() + std::max(options_.snapshot_bytes_max, 2 * options_.memory_bytes_max);
  }
  /// The resource that the state store lacks to hold the memtables, if any. Thread-safe.
  shortage current_shortage() const noexcept;

  /// Before a commit: waits where memory is short. Throws storage_error: io (a flush failed), full.
  void wait_for_memory();
  /// Marks the state store as depending on the log. Call before the first commit is acknowledged. Throws storage_error.
  void note_open();
  /// Publishes the changes of a durable commit to readers.
  void take(std::uint64_t number, std::string_view changes);
  /// Starts a flush if one is due. `at_once` forces it, and keeps no memory for the next memtable. Thread-safe.
  void look(bool at_once = false);
  /// Retries a flush that ran out of space.
  void try_again() noexcept;
  /// Flushes everything, and records whether the log is still needed. No commit may follow. Throws storage_error.
  void close(bool without_log);

 private:
  process::instant step();
  void stop();
  bool rotate_memtable(bool at_once);
  void flush();
  void set_now(in_memory next);
  void write_state(const memtable& what, bool closed) const;
  std::uint64_t due_bytes() const noexcept;
  std::uint64_t free_bytes() const noexcept { return 2 * due_bytes(); }
  memory_load current_load() const REQUIRES(mutex_);
  void poll_free_space() noexcept;
  void note_failure(const std::exception& e);
  [[noreturn]] void refuse() const REQUIRES(mutex_);

  const std::shared_ptr<store> state_;
  const std::shared_ptr<write_ahead_log> log_;
  const stream_id stream_;
  const logged_options options_;
  // Held only to copy the pointer. This standard library's atomic shared_ptr has a data race.
  mutable mutex pointer_mutex_;
  std::shared_ptr<const in_memory> now_ GUARDED_BY(pointer_mutex_);
  std::atomic<std::uint64_t> memory_bytes_{0};
  std::atomic<std::uint64_t> flushed_bytes_{0};
  std::atomic<std::int64_t> waited_ns_{0};
  std::atomic<bool> no_capacity_{false};                      // the last flush ran out of space
  std::atomic<std::uint64_t> state_room_{~std::uint64_t{0}};  // bytes that the state store may still grow by, when it was last asked
  std::atomic<shortage> limited_by_{shortage::disk};          // and what keeps it from more
  std::atomic<bool> failed_{false};                           // there is a failure_

  mutex foreground_flush_;                  // without a loop
  mutex changing_ ACQUIRED_BEFORE(mutex_);  // guards inserts into the active memtable, and its rotation
  std::shared_ptr<chunk_pool> pool_ GUARDED_BY(changing_) = std::make_shared<chunk_pool>();
  mutex mutex_;
  std::condition_variable changed_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  // Timing of the current and the last flush. Real time rather than the node's clock: it measures the disk, and affects only delays.
  std::chrono::steady_clock::time_point flush_began_ GUARDED_BY(mutex_);
  std::chrono::nanoseconds last_flush_ GUARDED_BY(mutex_){0};
  std::string failure_ GUARDED_BY(mutex_);     // a flush error other than lack of space; flushing has stopped
  std::unique_ptr<process::event_loop> loop_;  // null: the callers of look() flush
};

}  // namespace crema::storage
