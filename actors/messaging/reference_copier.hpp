// Keeps this shard's durable copy of the reference data of all shards, by anti-entropy with their copiers (ADR 105).
//
// It receives the message_batch of a reference_message, and reference_data::wake_copier. Messages may be lost, repeated or reordered.
#pragma once

#include <functional>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/journal.hpp"
#include "actors/runtime/message_batch.hpp"
#include "actors/runtime/reference_data.hpp"

namespace crema::actors {

struct reference_copier_dependencies {
  const system_declaration& system;
  const runtime_settings& settings;
  const clock& time;
  const storage::store& store;
  actors::journal& journal;
  reference_data& references;
  const std::function<void(const message_batch&)>& send_to_shard;
  handle_slot& slot;  ///< its own
};

/// `parent` monitors it.
caf::actor spawn_reference_copier(base_actor& parent, const reference_copier_dependencies& shared);

}  // namespace crema::actors
