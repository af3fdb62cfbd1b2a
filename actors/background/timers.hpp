// The actor that fires durable timers. When a timer is due, one record moves its message from the table of timers to the receiver's outbox
// queue. The message is then dispatched like any durable message.
//
// A timer is due at its stored wall clock time. If the wall clock jumps:
// - A jump forward fires all timers that it skips over.
// - If the clock is far behind the time at which a timer was set, the timer's delay starts again from now.
// - A timer that was set after the machine's clock jumped, but before the node accepted the jump, keeps its delay.
// - A timer that was set for an absolute time, and not for a delay, never moves.
//
// Before a due timer fires, it waits for earlier messages from other shards (actors/messaging/timer_gate.hpp).
#pragma once

#include <vector>

#include <crema/record.hpp>
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"

namespace crema::actors {

struct timers_dependencies : shard_dependencies {
  record_clock& records;
  std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  actors::directory& directory;
  span_recorder& spans;
  const locator& locations;
};

/// Spawns the timer actor. `parent` monitors the new actor.
caf::actor spawn_timers(base_actor& parent, const timers_dependencies& shared);

}  // namespace crema::actors
