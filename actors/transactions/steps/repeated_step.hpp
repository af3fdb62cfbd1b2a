#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "actors/transactions/steps/step_builder.hpp"

namespace crema::actors {

/// A new record with the header of `r`.
std::shared_ptr<storage::journal_record> head_of(const storage::journal_record& r);
std::vector<storage::stored_message> last_messages(const storage::journal_record& r, std::size_t count);

/// What is needed to build an intent's step again, copied so that the mutex of the transaction_manager can be released.
struct step_copy {
  storage::journal_record record;
  std::size_t effects = 0;  ///< see built_step
  value command;            ///< see kernel::intent
};

struct repeated_step {
  built_step step;
  value answer = {};
  /// True if the rule has rejected the command, or decided something of another kind. `step` then has the original events.
  bool is_refuted = false;
};

/// Builds a step again on another state. If the step has a command, its rule runs again. Otherwise its events are applied to that state.
/// Passes on an exception from applying the original events.
repeated_step repeat_step(const step_dependencies& shared, const step_copy& original, const aggregate_state& before);

}  // namespace crema::actors
