// Sends the calls of one context: those to an external service, or its notifications. It is the service's bulkhead: it limits concurrency,
// time and rate, and has its circuit breaker.
//
// A call is attempted only once its record is durable. The record with its result removes it from the outbox. The calls of one group keep
// their order. Failed attempts are retried after a backoff. A call in backoff holds no slot, and retries use at most half of
// the slots, so a call that always fails blocks only its own group.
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

// Messages to the dispatcher. `done` is called at most once, on any thread; it is dropped if the actor ends first.

/// service_status::paused has become false.
struct calls_resumed {};
/// Ends a call that waits: as if the service had sent `response`, or else as unknown. Answered once that is durable.
struct resolve_call {
  storage::message_id id;
  std::optional<http_response> response;
  std::function<void(std::optional<rejection>)> done;
};

/// `parent` monitors it.
caf::actor spawn_call_dispatcher(base_actor& parent, const call_dispatcher_dependencies& shared, const context_declaration& context,
                                 fence guard);

}  // namespace crema::actors
