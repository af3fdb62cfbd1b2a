// Records the durable messages that relays of other shards send, and tells the timers when these have all arrived.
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

/// `done` is called on any thread once the messages are durable here. If it is not called, they must be resent.
struct incoming_batch {
  shard_id from = 0;
  message_batch what;
  std::function<void(const batch_receipt&)> done;
};

/// Messages that have arrived before, and that this shard has lost. They are recorded in this order, and need no admission.
/// `done`: as above.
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

/// `parent` monitors it.
caf::actor spawn_arrivals(base_actor& parent, const arrivals_dependencies& shared);

}  // namespace crema::actors
