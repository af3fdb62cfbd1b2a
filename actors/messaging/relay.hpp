// Durable messages between shards: a relay sends one lane of the outbox to another shard, and the actor `arrivals` records it there.
#pragma once

#include <functional>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/message_batch.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

/// `done`: once they are durable here, on any thread. Not called: they have to be sent again, later.
struct arriving {
  message_batch what;
  std::function<void(const batch_receipt&)> done;
};

caf::actor spawn_relay(base_actor& parent, services& shared, fence guard);
caf::actor spawn_arrivals(base_actor& parent, services& shared);

}  // namespace crema::actors
