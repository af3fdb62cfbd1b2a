// A batch of import lines: consecutive lines for one context, which one entity decides and appends in order (ADR 166). No actor is started
// for their aggregates, and no line has a response of its own.
//
// As in a batch of asks, the entity never waits. The batch ends at the first line that is rejected or needs its aggregate's own actor. That
// line and the later ones are then sent as ordinary requests.
#pragma once

#include <caf/actor.hpp>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "actors/dispatch/delivery.hpp"
#include "actors/journal/journal.hpp"
#include "core/base/process/mutex.hpp"
#include "kernel/aggregate_lock.hpp"

namespace crema::actors {

/// A partition supervisor's promise that none of its aggregates has an actor. While the lease is valid, its holder may allocate the ids of
/// new keys, and create locks, from which any later actor takes its state. The supervisor revokes the lease before it activates an
/// aggregate, so no request waits for an import. Thread-safe.
class partition_lease {
 public:
  partition_lease(fence of_partition, caf::actor of_batches) : guard(of_partition), entity(std::move(of_batches)) {}

  void revoke() {
    const lock_guard held(mutex_);
    is_valid_ = false;
  }
  /// Returns the result of `make_lock`, or null if the lease has been revoked.
  kernel::lock_ptr while_valid(const auto& make_lock) {
    const lock_guard held(mutex_);
    return is_valid_ ? make_lock() : nullptr;
  }

  const fence guard;
  const caf::actor entity;  ///< an entity without an aggregate, which the supervisor offers for the batch

 private:
  mutex mutex_;
  bool is_valid_ GUARDED_BY(mutex_) = true;
};

/// Each supervisor sets its own lease. Afterwards, only the entity uses the batch.
struct line_batch {
  /// The line at which a batch has ended, if it was taken from `next_line`.
  struct undecided {
    delivery_ptr line = {};
    kernel::lock_ptr new_aggregate = {};  ///< as long as this lock exists, the line's key keeps the id that it was given
  };

  /// A batch is destroyed without end() if an actor has terminated.
  ~line_batch() { end(); }
  void end() {
    leases.clear();  // no handle of an actor may outlive its shard
    if (on_end) std::exchange(on_end, nullptr)(std::move(current));
  }

  std::vector<std::shared_ptr<partition_lease>> leases;  ///< by partition; null if the supervisor has refused
  /// Returns the next line, which is marked as acknowledged, or null at the end. A line counts as done once its `on_appended` is called.
  std::function<delivery_ptr()> next_line;
  std::function<void(undecided)> on_end;
  undecided current;
};
using line_batch_ptr = std::shared_ptr<line_batch>;

/// Asks a partition supervisor for a lease.
struct lease_request {
  line_batch_ptr of;
};

}  // namespace crema::actors
