// The reads that wait until a view of this shard has stored the events up to some position. While a read waits, the view's projector writes
// without delay, and stores its position even if no row has changed. So only readers pay for an early write.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <vector>

#include "actors/journal/shard_dependencies.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/view_goal.hpp"

namespace crema::actors {

/// Tells a projector that a read has begun to wait.
struct reader_waits {};

class view_waiters {
 public:
  explicit view_waiters(const shard_dependencies& shared) : shared_(shared) {}

  /// `goal.ends` must be set. If the goal is not reached by `deadline_ms` on the steady clock, `done` is not called.
  void add(view_goal goal, std::int64_t deadline_ms, freshness_handler done);
  /// Completes the reads whose views have reached their goals, or cannot be read. A projector calls it after each of its commits.
  void review();
  /// The highest end that a read of this view awaits in each journal. Empty if no read waits.
  std::vector<std::uint64_t> ends_awaited(const view_declaration& view) const;

 private:
  struct waiter {
    view_goal goal;
    std::int64_t deadline_ms = 0;
    freshness_handler done;
  };

  const shard_dependencies& shared_;
  std::atomic<bool> has_waiters_{false};  // spares the projectors the mutex while nobody reads
  mutable mutex mutex_;
  std::vector<waiter> waiters_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
