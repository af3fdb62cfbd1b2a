// Takes the asks of other shards, passes them to the bulkheads, and replies once the partners' steps are durable (docs/adr/0137). It never
// ends a hold by itself: it asks the asker's shard about those that wait.
#pragma once

#include <functional>
#include <vector>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/message_batch.hpp"
#include "actors/runtime/message_dispatcher.hpp"

namespace crema::actors {

struct ask_server_dependencies {
  const system_declaration& system;
  const type_catalog& types;
  const runtime_settings& settings;
  const clock& time;
  actors::journal& journal;
  const std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  actors::directory& directory;
  const std::function<void(const message_batch&)>& send_to_shard;
  const storage::store& store;
};

/// `parent` monitors it.
caf::actor spawn_ask_server(base_actor& parent, const ask_server_dependencies& shared);

}  // namespace crema::actors
