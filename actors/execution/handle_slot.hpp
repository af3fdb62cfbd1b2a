#pragma once

#include <caf/actor.hpp>
#include <utility>

#include "core/base/process/mutex.hpp"

namespace crema::actors {

/// Holds the handle of the actor that currently has a certain role, or an empty handle if no actor has it. Thread-safe.
class handle_slot {
 public:
  caf::actor get() const {
    const lock_guard lock(mutex_);
    return receiver_;
  }
  /// Stores the handle, unless a newer actor has been stored before. That check is needed because an actor registers itself when it first
  /// runs, and by then its supervisor may already have stopped or replaced it. An empty handle clears the slot.
  void set(caf::actor next) {
    const lock_guard lock(mutex_);
    if (next && next.id() <= youngest_) return;
    if (next) youngest_ = next.id();
    receiver_ = std::move(next);
  }

 private:
  mutable mutex mutex_;
  caf::actor receiver_ GUARDED_BY(mutex_);
  caf::actor_id youngest_ GUARDED_BY(mutex_) = 0;
};

}  // namespace crema::actors
