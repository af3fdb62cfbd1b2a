// Keeps this shard's durable copy of the reference data of all shards, by anti-entropy with their copiers (ADR 105).
//
// It receives the message_batch of a reference_message, and reference_data::wake_copier. Messages may be lost, repeated or reordered.
#pragma once

#include <functional>

#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/message_batch.hpp"
#include "actors/reference/reference_data.hpp"

namespace crema::actors {

struct reference_copier_dependencies : shard_dependencies {
  reference_data& references;
  const std::function<void(const message_batch&)>& send_to_shard;
  handle_slot& slot;  ///< its own
};

/// `parent` monitors it.
caf::actor spawn_reference_copier(base_actor& parent, const reference_copier_dependencies& shared);

}  // namespace crema::actors
