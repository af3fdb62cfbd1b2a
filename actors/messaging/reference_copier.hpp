// Keeps this shard's durable copy of the reference data of all shards, by anti-entropy with their copiers (ADR 105).
//
// It receives the message_batch of a reference_message, and reference_data::wake_copier. Messages may be lost, repeated or reordered.
#pragma once

#include <functional>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/message_batch.hpp"
#include "actors/runtime/reference_data.hpp"
#include "actors/runtime/shard_dependencies.hpp"

namespace crema::actors {

struct reference_copier_dependencies : shard_dependencies {
  reference_data& references;
  const std::function<void(const message_batch&)>& send_to_shard;
  handle_slot& slot;  ///< its own
};

/// `parent` monitors it.
caf::actor spawn_reference_copier(base_actor& parent, const reference_copier_dependencies& shared);

}  // namespace crema::actors
