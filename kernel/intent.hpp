#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "kernel/aggregate_lock.hpp"

namespace crema::kernel {

/// A participant's uncommitted step. It is recorded if its transaction commits, and dropped if the transaction aborts. The runtime derives
/// from this type, to keep the step's record with it. An intent that was recovered after a restart has no states until its commit.
struct intent : state_change {
  /// A step that may overlap is first *tentative*, and becomes *prepared* before its transaction ends. Every other step is exclusive.
  enum class stage : std::uint8_t {
    exclusive,  ///< decided for good. No other transaction has an intent at the aggregate
    /// Decided on a guess of how other transactions will end. It promises nothing, is never stored, and its reply may be revised.
    tentative,
    /// Decided for good, on the state that the prepared steps before it leave. Its transaction may commit only after theirs.
    prepared,
  };

  intent() = default;
  explicit intent(state_change&& change) : state_change(std::move(change)) {}
  intent(const intent&) = delete;
  intent& operator=(const intent&) = delete;
  virtual ~intent() = default;

  lock_ptr lock;
  stage is = stage::exclusive;
  /// The command of a tentative step, which is needed to decide the step again. An intent that release 0.1 has stored can have one too.
  value command;
  std::uint64_t token = 0;  ///< names a step that has been tentative, in prepare_step
  value answer;             ///< the reply of a step that has been tentative

  // The lock_table sets the following members.
  transaction* owner = nullptr;
  /// The aggregate's state with this intent and all earlier intents applied. It is valid only while aggregate_lock::pending is loaded.
  aggregate_state pending;
  std::size_t place = 0;  ///< among the intents of its context

  /// The sequence of the record that makes the intent durable. It is 0 if the intent is not stored yet, or need not be stored because its
  /// coordinator is in this shard.
  std::uint64_t stored = 0;
};
using intent_ptr = std::unique_ptr<intent>;

}  // namespace crema::kernel
