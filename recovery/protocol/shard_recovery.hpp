// The actor that greets the other shards, its partners, at each start. A shard that has lost records thereby finds out at once
// (partner_shards.hpp). The actor also completes the work of `crema recover`, which could use only the shard's own data (ADR 89):
//
//   1. Each partner replies with what it knows about this shard. The journal and all ids resume beyond every value that a partner knows.
//   2. Each partner reads its journal from the point of the loss. It sends the messages and commit decisions that it had already
//      delivered, and an open-item entry for each record that depends on a lost record. This shard forwards what other shards must
//      know: the entries that fence their aggregates, and the transactions that committed although their coordinator records are lost.
//   3. This shard resolves its intents. It commits them if no step of their transaction is lost, and drops them otherwise.
//
// The shard's other actors start afterwards. Each step can be repeated after a crash.
#pragma once

#include <functional>
#include <vector>

#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/transactions/transaction_manager.hpp"
#include "recovery/protocol/partner_shards.hpp"

namespace crema::actors {

struct greet_partner {
  shard_id which = 0;
  std::chrono::milliseconds delay{0};
};

struct shard_recovery_dependencies : shard_dependencies {
  record_clock& records;
  std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  transaction_manager& transactions;
  actors::directory& directory;
  partner_shards& partners;
  open_item_guard& open_items;
  request_endpoint& network;
  /// Called on any thread when the recovery is complete.
  std::function<void()> on_recovered;
};

/// Spawns the actor as a child that `parent` monitors.
caf::actor spawn_shard_recovery(base_actor& parent, const shard_recovery_dependencies& shared);

}  // namespace crema::actors
