// Stands in front of a context and lets other contexts' asks through: so many in flight, so many waiting, with a call time-out and a
// circuit breaker. Every ask that passes ends in exactly one of reply, refusal, time-out.
#pragma once

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

caf::actor spawn_bulkhead(base_actor& parent, services& shared, const context_declaration& context);

}  // namespace crema::actors
