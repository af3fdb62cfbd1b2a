// Keeps this shard's durable copy of the reference data of all shards, by anti-entropy with their copiers (ADR 105).
//
// It receives the reference_message of other shards, and reference_data::wake_copier. Messages may be repeated or reordered.
#pragma once

#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "actors/reference/reference_data.hpp"

namespace crema::actors {

struct reference_copier_dependencies : shard_dependencies {
  reference_data& references;
  request_endpoint& network;
  handle_slot& slot;  ///< its own
};

/// `parent` monitors it.
caf::actor spawn_reference_copier(base_actor& parent, const reference_copier_dependencies& shared);

}  // namespace crema::actors
