// Takes the asks of other shards, passes them to the bulkheads, replies once the intents are durable, and carries out the verdicts
// (docs/adr/0001). It never drops an intent by itself: it asks the root's shard about the chains that stay.
//
// An ask is executed at most once. The ids of a shard's asks increase, and each names one incarnation of this server, which keeps the
// highest id that it has taken. Any other ask may have been taken before, so it gets `retry`, and its whole chain runs again. A verdict can
// be repeated: its chain is gone after the first time, and the confirmation waits for a commit in either case.
#pragma once

#include <vector>

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/network/requests/request_endpoint.hpp"
#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

/// To the ask server: a chain awaits no vote any more.
struct votes_have_come {};

struct ask_server_dependencies : shard_dependencies {
  const std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  transaction_manager& transactions;
  span_recorder& spans;
  actors::directory& directory;
  request_endpoint& network;
};

/// `parent` monitors it.
caf::actor spawn_ask_server(base_actor& parent, const ask_server_dependencies& shared);

}  // namespace crema::actors
