// Guards a context against asks from other contexts, with a concurrency limit, a queue limit, a timeout and a circuit breaker. Every ask
// has exactly one outcome: a reply, a rejection or a timeout.
#pragma once

#include <vector>

#include <crema/declaration.hpp>
#include "actors/messaging/circuit_breaker.hpp"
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

/// Shows a circuit in health, metrics and /actuator/circuitbreakers, and logs a change of its state.
void publish_circuit(const circuit_breaker& breaker, bulkhead_status& status, const context_declaration& context, const clock& time,
                     const std::string& last_error);

}  // namespace crema::actors
