#pragma once

#include <cstdint>

#include "actors/transactions/locks/aggregate_lock.hpp"
#include "actors/transactions/steps/step_builder.hpp"

namespace crema::actors {

/// A participant's uncommitted step. It is recorded if its transaction commits, and dropped if the transaction aborts.
struct intent {
  lock_ptr lock;
  /// The step to record at the commit. If the intent was recovered after a restart, the step's record has only the header, the events, the
  /// timers and the calls; the rest is computed again at the commit.
  prepared_step step;
  /// The command, if its step may overlap (run without waiting for other transactions at the same aggregate). The command is kept because
  /// the step may have to be decided again at the commit. Otherwise empty.
  value command;
  /// The intent's transaction. The transaction_manager sets this member and the following members.
  transaction* owner = nullptr;
  /// The sequence of the record that makes the intent durable. It is 0 if the intent is not stored yet, or need not be stored because its
  /// coordinator is in this shard.
  std::uint64_t stored = 0;
  /// The aggregate's state with this intent and all earlier intents applied. It is valid only while aggregate_lock::pending is loaded.
  aggregate_state pending = {};
  /// True if the step could change the result of a lookup in the context's collection (see changes_collection()).
  bool changes_collection = true;
};

}  // namespace crema::actors
