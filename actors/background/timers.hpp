// Durable timers: when one is due, its message moves from the timers to its receiver's lane, in one record, and is dispatched.
//
// A timer is due at its stored wall clock time, so a step forward fires the timers that it passes. If the clock is far behind the time at
// which a timer was set, the timer's delay starts again. One that is set between a step and its adoption keeps its delay. A timer at an
// instant never moves. A timer that is due first waits for earlier messages from other shards (actors/messaging/timer_gate.hpp).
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

/// `parent` monitors it.
caf::actor spawn_timers(base_actor& parent, const timers_dependencies& shared);

}  // namespace crema::actors
