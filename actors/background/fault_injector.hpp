// Applies faults to message routes, and expires faults. A child of the root supervisor if fault injection is enabled.
//
// Faults drop, delay, duplicate and reorder messages between contexts, but must keep the order per sender and receiver, and lose no durable
// message. While any route has a fault, all messages between contexts take a detour through this actor. A delayed message blocks later ones
// of the same pair. A dropped durable message is resent shortly, since it is still in the outbox; a dropped ask times out. If this actor is
// killed, its messages are redelivered.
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

/// Asks the fault keeper to call `run` at `due_ms`. Dropped if the keeper terminates first.
struct deferred {
  std::int64_t due_ms = 0;  ///< steady clock
  std::function<void()> run;
};

/// `parent` monitors it.
caf::actor spawn_fault_injector(base_actor& parent, const fault_injector_dependencies& shared);

}  // namespace crema::actors
