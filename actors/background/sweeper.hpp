// Handles the sweeps of one context in this shard: the messages of tell_all(), and the events on which a service's calls resume.
//
// One record consumes a sweep, and sends a command to each aggregate on the finder's next page, plus a sweep for the remainder. So a crash
// neither repeats nor skips an aggregate. The next page waits until half of the last one is consumed.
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
#include "core/base/telemetry/duty.hpp"

namespace crema::actors {

struct sweeper_dependencies : shard_dependencies {
  record_clock& records;
  std::vector<context_status>& contexts;
  const locator& locations;
  message_dispatcher& dispatcher;
  transaction_manager& transactions;
  actors::directory& directory;
  telemetry::duty_progress& duties;
};

/// `parent` monitors it.
caf::actor spawn_sweeper(base_actor& parent, const sweeper_dependencies& shared, fence guard);

}  // namespace crema::actors
