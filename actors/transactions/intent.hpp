#pragma once

#include <cstdint>

#include "actors/transactions/locks/aggregate_lock.hpp"
#include "actors/transactions/steps/step_builder.hpp"

namespace crema::actors {

/// A partner's step whose chain has not ended.
struct intent {
  lock_ptr lock;
  prepared_step step;              ///< after a restart, it is not prepared: its record has only its head, its events and its effects
  value command;                   ///< set if it may overlap
  chain* owner = nullptr;          ///< set by transaction_manager, like the following members
  std::uint64_t stored = 0;        ///< the sequence of the record that makes it durable; 0: it needs none, or has none yet
  aggregate_state pending = {};    ///< with this intent and all earlier ones applied; valid while the lock's pending state is loaded
  bool changes_collection = true;  ///< see changes_collection()
};

}  // namespace crema::actors
