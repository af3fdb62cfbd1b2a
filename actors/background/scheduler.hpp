// Fires the schedules of a system. Each fires in one shard, so once in a cluster. A due time and its command are one record
// (docs/adr/0101).
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <vector>

#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/duty.hpp"

namespace crema::actors {

struct scheduler_dependencies : shard_dependencies {
  random_source& random;
  record_clock& records;
  std::vector<context_status>& contexts;
  const locator& locations;
  message_dispatcher& dispatcher;
  telemetry::duty_progress& duties;
};

/// `parent` monitors it.
caf::actor spawn_scheduler(base_actor& parent, const scheduler_dependencies& shared);

/// Nullopt: the schedule has no calendar, or no further due time. Any thread.
std::optional<timestamp> next_due_time(const schedule_declaration& schedule, const system_declaration& system,
                                       const runtime_settings& settings, timestamp after);

/// Expression, time zone, last and next due time of each schedule that fires in this shard, and whose context is used. Any thread.
nlohmann::json schedules_report(const system_declaration& system, const runtime_settings& settings, const storage::snapshot& stored,
                                timestamp now);

}  // namespace crema::actors
