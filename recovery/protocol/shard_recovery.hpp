// Greets the other shards at each start, so that a shard that has gone back in time learns of it at once (partner_shards.hpp). It also
// completes `crema recover`, which had only the shard's own data (docs/adr/0089):
//
//   1. Each partner replies with what it knows of this shard. The journal and all numbers resume beyond that.
//   2. Each partner reads its journal from the loss on. It sends the messages and verdicts that it has already delivered, and an entry
//      of an open item for each record that depends on a lost one. This shard passes on what other shards must know: the entries that
//      fence their aggregates, and the transactions that have committed, although their roots are lost.
//   3. This shard ends its pending steps. It records them if no step of their transaction is lost, and drops them otherwise.
//
// The other actors start afterwards. Each step can be repeated.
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
  std::function<void()> on_recovered;  ///< called on any thread
};

/// `parent` monitors it.
caf::actor spawn_shard_recovery(base_actor& parent, const shard_recovery_dependencies& shared);

}  // namespace crema::actors
