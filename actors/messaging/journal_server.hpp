// The journal server is the actor that sends pieces of this shard's journal to the views and invariant checkers, in any shard, that request
// them. It writes nothing. It remembers only which views have read to the end of the journal, so that it can notify them of their next
// event.
#pragma once

#include "actors/execution/base_actor.hpp"
#include "actors/invariants/counted_invariants.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"

namespace crema::actors {

struct journal_server_dependencies : shard_dependencies {
  counted_invariants& invariants;
  request_endpoint& network;
};

/// Spawns the journal server. `parent` monitors the new actor.
caf::actor spawn_journal_server(base_actor& parent, const journal_server_dependencies& shared);

}  // namespace crema::actors
