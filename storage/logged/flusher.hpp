// What is in memory, and its way into the state store. Private to storage/logged.
//
// The committing thread puts a memtable aside once it has grown; the flusher's thread writes it down and lets go of it and of its part of
// the log. A flush that finds no room is tried again when there is some; one that fails otherwise ends all writing.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <exception>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "storage/logged/logged_store.hpp"
#include "storage/memtable/memtable.hpp"
#include "storage/store.hpp"

namespace crema::storage {

/// What a commit finds in memory while a flush is under way.
struct memory_load {
  std::uint64_t free_bytes = 0;  ///< up to so much nobody waits
  std::uint64_t bytes_max = 0;
  std::uint64_t active_bytes = 0;    ///< of the memtable that takes commits
  std::uint64_t active_commits = 0;  ///< in it
  std::uint64_t flushing_bytes = 0;
  std::chrono::nanoseconds flush_time{0};  ///< of the whole flush, as far as is known
};

/// How long a commit waits where flushes cannot keep up, so that all wait a little and none for a whole flush. Pure.
/// Nothing: until there is less than `bytes_max`.
std::optional<std::chrono::nanoseconds> commit_delay(const memory_load& m) noexcept;

/// The memtable that takes commits, and the one that is being flushed.
struct in_memory {
  std::shared_ptr<memtable> active;
  std::shared_ptr<const memtable> flushing;  ///< may be null

  layers as_published() const;
  std::uint64_t bytes() const noexcept { return active->bytes() + (flushing ? flushing->bytes() : 0); }
};

/// One transaction with all changes, and the place to which they bring the store. Throws storage_error.
void write_down(store& into, const layer& what, const state_place& place);

class flusher {
 public:
  /// `active`: what the log has and the state does not.
  flusher(std::shared_ptr<store> state, std::shared_ptr<write_ahead_log> log, std::uint64_t log_id, std::shared_ptr<memtable> active,
          const logged_options& options);
  ~flusher() { stop(); }

  /// Any thread.
  std::shared_ptr<const in_memory> now() const {
    const std::lock_guard guard(pointing_);
    return now_;
  }
  std::uint64_t memory_bytes() const noexcept { return memory_bytes_.load(std::memory_order_relaxed); }
  /// Whether a commit would wait now, and how long all have waited so far. Any thread.
  bool slows_commits() const noexcept { return memory_bytes() > free_bytes() && !no_room_.load(std::memory_order_relaxed); }
  std::chrono::nanoseconds commits_waited() const noexcept { return std::chrono::nanoseconds(waited_ns_.load(std::memory_order_relaxed)); }
  /// Since this was opened. Any thread.
  std::uint64_t flushed_bytes() const noexcept { return flushed_bytes_.load(std::memory_order_relaxed); }
  /// The flushed_bytes() beyond which a snapshot expires that begins now.
  /// One flush, or two in a row, end none that has only just begun.
  std::uint64_t expiry_from_now() const noexcept {
    return flushed_bytes() + std::max(options_.snapshot_bytes_max, 2 * options_.memory_bytes_max);
  }
  /// What the state store lacks for what is in memory. Any thread.
  shortage short_of() const noexcept;

  /// Before a commit: waits where memory is short. Throws storage_error: io (a flush failed), full.
  void wait_for_memory();
  /// Before the first commit is answered: notes in the state store that the log has something that it does not have. Throws storage_error.
  void note_open();
  /// A commit that is durable: from now on readers see its changes.
  void take(std::uint64_t number, std::string_view changes);
  /// Begins a flush where it is time, or where `at_once`: then no memory is kept for the next memtable either. Any thread.
  void look(bool at_once = false);
  /// There may be room again.
  void try_again() noexcept;
  /// Writes everything to the state store, and notes there whether the log is not needed any more. No commit may come any more. Throws
  /// storage_error.
  void close(bool without_log);

 private:
  void work();
  void stop();
  bool put_aside(bool at_once);
  void flush();
  void set_now(in_memory next);
  void write_state(const memtable& what, bool closed) const;
  std::uint64_t due_bytes() const noexcept;
  std::uint64_t free_bytes() const noexcept { return 2 * due_bytes(); }
  memory_load present_load() const;
  void look_for_room() noexcept;
  void note_failure(const std::exception& e);
  [[noreturn]] void refuse() const;

  const std::shared_ptr<store> state_;
  const std::shared_ptr<write_ahead_log> log_;
  const std::uint64_t log_id_;
  const logged_options options_;
  // Held while the pointer is copied, no longer. Not an atomic one: that of this C++ library has a data race.
  mutable std::mutex pointing_;
  std::shared_ptr<const in_memory> now_;
  std::atomic<std::uint64_t> memory_bytes_{0};
  std::atomic<std::uint64_t> flushed_bytes_{0};
  std::atomic<std::int64_t> waited_ns_{0};
  std::atomic<bool> no_room_{false};                          // the last flush found none
  std::atomic<std::uint64_t> state_room_{~std::uint64_t{0}};  // bytes that the state store may still grow by, when it was last asked
  std::atomic<shortage> limited_by_{shortage::disk};          // and what keeps it from more
  std::atomic<bool> failed_{false};                           // there is a failure_

  std::mutex changing_;                                                // one puts changes into the active memtable, or puts it aside
  std::shared_ptr<chunk_pool> pool_ = std::make_shared<chunk_pool>();  // under changing_
  std::mutex mutex_;
  std::condition_variable changed_;
  bool stopping_ = false;
  // Of the flush under way, and of the last one. Not a node's time: they measure the disk, and nothing but a wait depends on them.
  std::chrono::steady_clock::time_point flush_began_;
  std::chrono::nanoseconds last_flush_{0};
  std::string failure_;  // of a flush, other than for want of room: there will be no other one
  std::thread thread_;
};

}  // namespace crema::storage
