// The ask server is the actor that receives asks from other shards. It passes them to the bulkheads, replies once the intents are durable,
// and applies the commit decisions (ADR 1). kernel/ask_receiver.hpp says why an ask is executed at most once.
//
// Repeating a commit decision is harmless. The first copy ends the transaction, so later copies change nothing. Each copy is confirmed only
// after a commit of this shard's journal.
#pragma once

#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "actors/transactions/search/shard_searcher.hpp"
#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

/// A participant in this shard may itself ask participants in other shards. This message tells the ask server that all those participants
/// of one transaction have voted, or that the wait for their votes has failed. The server can now send this shard's own reply.
struct votes_complete {};

struct ask_server_dependencies : shard_dependencies {
  const std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  transaction_manager& transactions;
  shard_searcher& searcher;
  span_recorder& spans;
  actors::directory& directory;
  request_endpoint& network;
};

/// Spawns the ask server, monitored by `parent`.
caf::actor spawn_ask_server(base_actor& parent, const ask_server_dependencies& shared);

}  // namespace crema::actors
