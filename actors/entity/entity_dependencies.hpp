// The parts of a node that an entity uses.
#pragma once

#include "actors/faults/faults.hpp"
#include "actors/messaging/admission_policy.hpp"
#include "actors/network/partner_shards.hpp"
#include "actors/transactions/search/shard_searcher.hpp"
#include "actors/transactions/steps/step_dependencies.hpp"
#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

/// There is one instance per shard, which outlives all entities of that shard.
struct entity_dependencies : step_dependencies {
  fault_registry& faults;
  random_source& random;
  transaction_manager& transactions;
  shard_searcher& searcher;
  const admission_policy& admission;
  std::optional<partner_shards>& partners;  ///< empty if the system has only one shard
};

}  // namespace crema::actors
