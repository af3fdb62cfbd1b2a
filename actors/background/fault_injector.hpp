// The fault injector is the actor that applies injected faults to the routes between contexts, and retires expired faults. It is a child of
// the root supervisor, and exists only if fault injection is enabled.
//
// Faults drop, delay, duplicate and reorder messages. They must still preserve the order between each sender and receiver, and must not
// lose a durable message. While any route has a fault, all messages between contexts take a detour through this actor:
// - A delayed message blocks later messages from the same sender to the same receiver.
// - A dropped durable message is sent again shortly, because it is still in the outbox.
// - A dropped ask times out.
//
// If this actor is killed, the messages that it was delaying are redelivered.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <crema/declaration.hpp>
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/execution/clock.hpp"
#include "actors/faults/faults.hpp"

namespace crema::actors {

struct fault_injector_dependencies {
  const system_declaration& system;
  const clock& time;
  fault_registry& faults;
  span_recorder& spans;
  std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  actors::directory& directory;
};

/// Asks the fault injector to call `run` at `due_ms`. If the fault injector terminates first, `run` is never called.
struct deferred {
  std::int64_t due_ms = 0;  ///< on the steady clock
  std::function<void()> run;
};

/// Spawns the fault injector. `parent` monitors the new actor.
caf::actor spawn_fault_injector(base_actor& parent, const fault_injector_dependencies& shared);

}  // namespace crema::actors
