// The fan-out sender is the actor that processes the fan-outs of one context in this shard. A fan-out is a message of tell_all(), which
// sends a command to every aggregate that a finder matches. For an external service, this actor instead handles the events that resume the
// service's paused calls.
//
// A fan-out is processed one page of the finder at a time. A single record consumes the fan-out, sends the command to each aggregate on the
// page, and stores a new fan-out for the remaining pages. So a crash neither repeats nor skips an aggregate. The next page is sent only
// when at most half a page of commands is still unhandled.
#pragma once

#include <vector>

#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "actors/transactions/transaction_manager.hpp"
#include "core/base/telemetry/background_job.hpp"

namespace crema::actors {

struct fan_out_sender_dependencies : shard_dependencies {
  record_clock& records;
  std::vector<context_status>& contexts;
  const locator& locations;
  message_dispatcher& dispatcher;
  transaction_manager& transactions;
  actors::directory& directory;
  telemetry::job_progress& jobs;
};

/// Spawns the fan-out sender, which sends one command to many aggregates, for the context that `guard` names. `parent` monitors the new
/// actor.
caf::actor spawn_fan_out_sender(base_actor& parent, const fan_out_sender_dependencies& shared, fence guard);

}  // namespace crema::actors
