// The call dispatcher is the actor that sends the outgoing calls of one context. These are either calls to an external service, or
// notifications (messages to people, such as customers). For an external service, the dispatcher also acts as the bulkhead: it limits the
// concurrency, duration and rate of calls, and owns the service's circuit breaker.
//
// A call is attempted only after its record is durable. It stays in the outbox until another record stores its result. The calls of one
// group (message_groups.hpp) are sent in order. A failed attempt is retried after a backoff. A call occupies no slot during its backoff,
// and retries use at most half of the slots. So a call that always fails blocks only its own group.
//
// The dispatcher owns the slots and the attempts in them, and leaves the other decisions to its parts:
//
//   call_inbox ──▶ call_queue ──▶ repeat_policy ──▶ service_guard ──▶ the service ──▶ call_interpreter ──▶ result_recorder
//   durable?       next?          safe to send?     admitted?                         outcome?             ends the call
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <crema/record.hpp>
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/failed_attempts.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/faults/faults.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/metrics.hpp"
#include "core/ports/notification_sink.hpp"
#include "core/ports/service_transport.hpp"

namespace crema::actors {

struct call_dispatcher_dependencies : shard_dependencies {
  telemetry::metrics& metrics;
  random_source& random;
  span_recorder& spans;
  record_clock& records;
  std::uint64_t first_sequence;
  std::vector<context_status>& contexts;
  failed_attempts& failed;
  actors::directory& directory;
  const locator& locations;
  message_dispatcher& dispatcher;
  const std::shared_ptr<notification_sink>& sink;
  const std::shared_ptr<service_transport>& transport;
};

// Messages to the call dispatcher. A `done` callback is called at most once, on any thread. It is never called if the actor terminates
// first.

/// Tells the dispatcher that the service's calls are no longer paused (service_status::paused has become false).
struct calls_resumed {};
/// Ends a pending call without a further attempt. If `response` is set, the call ends as if the service had sent that response. Otherwise
/// its result is unknown. `done` is called once the result is durable, or with the reason why the call cannot be resolved.
struct resolve_call {
  storage::message_id id;
  std::optional<http_response> response;
  std::function<void(std::optional<rejection>)> done;
};

/// Spawns the call dispatcher of `context`. `parent` monitors the new actor.
caf::actor spawn_call_dispatcher(base_actor& parent, const call_dispatcher_dependencies& shared, const context_declaration& context,
                                 fence guard);

}  // namespace crema::actors
