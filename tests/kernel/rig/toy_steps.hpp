// Runs the toy rules again on other states: for the pending state, for readers, and to prepare tentative steps.
#pragma once

#include <string>

#include "kernel/protocol.hpp"
#include "tests/kernel/rig/scenario.hpp"

namespace crema::kernel::rig {

struct toy_intent final : intent {
  std::string label;
};
const std::string& label_of(const intent& i);

/// The state with all intents applied. Also sets intent::pending.
aggregate_state pending_state(aggregate_lock& lock);
/// Whether the reader would get the same answer on this state.
bool holds_on(const scenario& s, const read_lock& read, const aggregate_state& state);
/// The readers other than `own` whose answers would be different on this state.
std::vector<transaction_ptr> disturbed_readers(const scenario& s, const aggregate_lock& lock, const transaction* own,
                                               const aggregate_state& state);
/// Decides the transaction's tentative steps again, and makes them final. Returns false if one of them does not hold.
bool prepare_steps(const scenario& s, transaction& t, aggregate_lock& lock, lock_table::preparation how);

}  // namespace crema::kernel::rig
