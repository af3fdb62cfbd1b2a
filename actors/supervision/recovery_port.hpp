// The port through which a shard runs the protocol that recovers it after a loss of data. recovery/protocol/ implements it.
#pragma once

#include <chrono>
#include <functional>
#include <vector>

#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/open_item_guard.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/network/partner_shards.hpp"
#include "actors/transactions/transaction_manager.hpp"

namespace crema::actors {

/// Asks the recovery actor to greet another shard after `delay`.
struct greet_partner {
  shard_id which = 0;
  std::chrono::milliseconds delay{0};
};

struct recovery_dependencies : shard_dependencies {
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

class recovery_port {
 public:
  virtual ~recovery_port() = default;

  /// Spawns the recovery actor as a child that `parent` monitors. It is the first actor of a shard, and runs as long as the shard.
  virtual caf::actor spawn(base_actor& parent, const recovery_dependencies& shared) const = 0;
  /// Passes the protocol's messages from other shards to the actor in `receiver`.
  virtual void route_messages(request_endpoint& network, handle_slot& receiver) const = 0;
};

}  // namespace crema::actors
