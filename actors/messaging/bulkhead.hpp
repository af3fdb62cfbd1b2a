// Stands in front of a context and lets other contexts' asks through: so many in flight, so many waiting, with a call time-out and a
// circuit breaker. Every ask that passes ends in exactly one of reply, refusal, time-out.
#pragma once

#include <vector>

#include <crema/declaration.hpp>
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/context_status.hpp"
#include "actors/runtime/message_dispatcher.hpp"
#include "base/telemetry/metrics.hpp"

namespace crema::actors {

struct bulkhead_dependencies {
  const clock& time;
  telemetry::metrics& metrics;
  std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
};

/// `parent` monitors it.
caf::actor spawn_bulkhead(base_actor& parent, const bulkhead_dependencies& shared, const context_declaration& context);

}  // namespace crema::actors
