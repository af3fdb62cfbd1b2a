// Owns the memtables and flushes them to the state store. Private to storage/kv/logged.
//
// When the active memtable is full, the committing thread replaces it with an empty one. A background loop writes the full memtable to the
// state store, then frees it and releases its entries in the log. A flush that runs out of space is retried when space is available. Any
// other failure stops all writes.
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

/// The memtables' memory usage during a flush, from which commit_delay() computes how long a commit must wait.
struct memory_load {
  std::uint64_t free_bytes = 0;  ///< commits are not delayed up to this size
  std::uint64_t bytes_max = 0;
  std::uint64_t active_bytes = 0;    ///< the size of the memtable that receives new commits
  std::uint64_t active_commits = 0;  ///< the number of commits in that memtable
  std::uint64_t flushing_bytes = 0;
  std::chrono::nanoseconds flush_time{0};  ///< the estimated duration of the whole current flush
};

/// Computes how long to delay a commit when flushes fall behind (backpressure). Each commit waits briefly, so that no commit has to wait
/// for a whole flush. Returns nullopt if the commit must wait until memory usage is below `bytes_max`. A pure function.
std::optional<std::chrono::nanoseconds> commit_delay(const memory_load& m) noexcept;

/// The active memtable, which receives new commits, and the memtable that is being flushed.
struct memtable_set {
  std::shared_ptr<memtable> active;
  std::shared_ptr<const memtable> flushing;  ///< null unless a flush is pending

  layers as_published() const;
  std::uint64_t bytes() const noexcept { return active->bytes() + (flushing ? flushing->bytes() : 0); }
};

/// Writes all changes and the resulting log position in one transaction. Throws storage_error.
void flush_to_store(store& into, const layer& what, const state_position& place);

class flusher {
 public:
  /// `active` holds the commits that are in the log but not yet in the state store.
  flusher(std::shared_ptr<store> state, std::shared_ptr<write_ahead_log> log, stream_id stream, std::shared_ptr<memtable> active,
          const logged_options& options);
  ~flusher() { stop(); }

  /// The current memtables. Thread-safe.
  std::shared_ptr<const memtable_set> now() const {
    const lock_guard guard(pointer_mutex_);
    return now_;
  }
  std::uint64_t memory_bytes() const noexcept { return memory_bytes_.load(std::memory_order_relaxed); }
  /// slows_commits() returns whether a commit would be delayed now. commits_waited() returns the total delay of all commits so far. Both
  /// are thread-safe.
  bool slows_commits() const noexcept { return memory_bytes() > free_bytes() && !no_capacity_.load(std::memory_order_relaxed); }
  std::chrono::nanoseconds commits_waited() const noexcept { return std::chrono::nanoseconds(waited_ns_.load(std::memory_order_relaxed)); }
  /// The total size of the memtables that were flushed since the store was opened. Thread-safe.
  std::uint64_t flushed_bytes() const noexcept { return flushed_bytes_.load(std::memory_order_relaxed); }
  /// The expiry limit for a snapshot that is taken now: the snapshot expires when flushed_bytes() exceeds the returned value. The limit is
  /// high enough that a snapshot always survives two flushes.
  std::uint64_t expiry_from_now() const noexcept {
    return flushed_bytes() + std::max(options_.snapshot_bytes_max, 2 * options_.memory_bytes_max);
  }
  /// The resource that the state store lacks for flushing the memtables, if any. Thread-safe.
  shortage current_shortage() const noexcept;

  /// Call it before each commit. It delays the caller if the memtables use too much memory. Throws storage_error: io (a flush failed),
  /// full.
  void wait_for_memory();
  /// Marks the state store as depending on the log. Call before the first commit is acknowledged. Throws storage_error.
  void mark_log_required();
  /// Publishes the changes of a durable commit to readers.
  void apply_commit(std::uint64_t number, std::string_view changes);
  /// Starts a flush if the active memtable is full. With `at_once`, it flushes a memtable of any size, and also frees the memory that is
  /// pooled for the next memtable. Thread-safe.
  void maybe_flush(bool at_once = false);
  /// Retries a flush that ran out of space.
  void retry_flush() noexcept;
  /// Flushes all memtables. `without_log` records in the state store that it no longer needs the log. No commit may follow. Throws
  /// storage_error.
  void close(bool without_log);

 private:
  process::instant step();
  void stop();
  bool rotate_memtable(bool at_once);
  void flush();
  void set_now(memtable_set next);
  void write_state(const memtable& what, bool closed) const;
  std::uint64_t flush_threshold_bytes() const noexcept;
  std::uint64_t free_bytes() const noexcept { return 2 * flush_threshold_bytes(); }
  memory_load current_load() const REQUIRES(mutex_);
  void poll_free_space() noexcept;
  void record_failure(const std::exception& e);
  [[noreturn]] void reject() const REQUIRES(mutex_);

  const std::shared_ptr<store> state_;
  const std::shared_ptr<write_ahead_log> log_;
  const stream_id stream_;
  const logged_options options_;
  // Held only to copy the pointer. This standard library's atomic shared_ptr has a data race.
  mutable mutex pointer_mutex_;
  std::shared_ptr<const memtable_set> now_ GUARDED_BY(pointer_mutex_);
  std::atomic<std::uint64_t> memory_bytes_{0};
  std::atomic<std::uint64_t> flushed_bytes_{0};
  std::atomic<std::int64_t> waited_ns_{0};
  std::atomic<bool> no_capacity_{false};                      // the last flush ran out of space
  std::atomic<std::uint64_t> state_room_{~std::uint64_t{0}};  // by how many bytes the state store could still grow at the last poll
  std::atomic<shortage> limited_by_{shortage::disk};          // which resource limits that growth
  std::atomic<bool> failed_{false};                           // whether failure_ is set

  mutex foreground_flush_;                  // serializes flushes when there is no background loop
  mutex changing_ ACQUIRED_BEFORE(mutex_);  // guards inserts into the active memtable, and its rotation
  std::shared_ptr<chunk_pool> pool_ GUARDED_BY(changing_) = std::make_shared<chunk_pool>();
  mutex mutex_;
  std::condition_variable changed_;
  bool stopping_ GUARDED_BY(mutex_) = false;
  // When the current flush began, and how long the last flush took. These use real time instead of the node's clock, because they measure
  // the disk and only determine how long commits are delayed.
  std::chrono::steady_clock::time_point flush_began_ GUARDED_BY(mutex_);
  std::chrono::nanoseconds last_flush_ GUARDED_BY(mutex_){0};
  std::string failure_ GUARDED_BY(mutex_);     // a flush error other than lack of space; flushing has stopped
  std::unique_ptr<process::event_loop> loop_;  // if null, maybe_flush() flushes on the caller's thread
};

}  // namespace crema::storage
