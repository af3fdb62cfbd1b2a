// The reference copier is the actor that maintains this shard's durable copy of the reference data of all shards. It uses anti-entropy: the
// copiers of two shards compare their versions, and send each other the missing changes (ADR 105). The rows that one shard owns are called
// that shard's part. An owner's response also makes this shard's invalid rows valid again (kernel/copy_locks.hpp).
//
// The copier receives reference_message from other shards, and reference_data::wakeup from its own shard. It tolerates messages that
// are repeated or reordered.
#pragma once

#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "actors/reference/reference_data.hpp"
#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

struct reference_copier_dependencies : shard_dependencies {
  reference_data& references;
  transaction_manager& transactions;
  request_endpoint& network;
  handle_slot& slot;  ///< where the copier publishes its own actor handle
};

/// Spawns the reference copier. `parent` monitors the new actor.
caf::actor spawn_reference_copier(base_actor& parent, const reference_copier_dependencies& shared);

}  // namespace crema::actors
