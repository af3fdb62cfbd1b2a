// `arrivals` is the actor that records the durable messages that the relays of other shards send to this shard (relay.hpp). It also tells
// the timer actor when all earlier messages have arrived, so that due timers may fire (timer_gate.hpp).
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include <crema/record.hpp>
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/messaging/admission_policy.hpp"
#include "actors/messaging/timer_gate.hpp"
#include "actors/network/message_batch.hpp"
#include "actors/network/unreadable_input.hpp"

namespace crema::actors {

/// A batch of messages from another shard. `done` is called, on any thread, once the messages are durable in this shard. If `done` is not
/// called, the sender must send the batch again.
struct incoming_batch {
  shard_id from = 0;
  message_batch what;
  std::function<void(const batch_receipt&)> done;
};

/// Messages that this shard had received, and then lost with its data. They are recorded again in this order, without admission control.
/// `done` is called, on any thread, once all of them are durable. If it is not called, they must be sent again.
struct lost_batches {
  std::vector<std::pair<shard_id, message_batch>> by_sender;
  std::function<void(const batch_receipt&)> done;
};

struct arrivals_dependencies : timer_gate_dependencies {
  record_clock& records;
  std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  unreadable_input& unreadable;
  const admission_policy& admission;
};

/// Spawns the arrivals actor. `parent` monitors the new actor.
caf::actor spawn_arrivals(base_actor& parent, const arrivals_dependencies& shared);

}  // namespace crema::actors
