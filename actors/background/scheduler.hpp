// The scheduler is the actor that sends the commands of a system's schedules at their due times. Each schedule fires in only one shard, and
// therefore once in a cluster. One record stores both the due time that has fired and its command, so a crash cannot repeat or lose the
// command (ADR 101).
//
// A schedule's "mark" is the last due time that it has processed.
#pragma once

#include <optional>
#include <vector>

#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/locator.hpp"
#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/record_clock.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/background_job.hpp"
#include "core/reports/schedule.hpp"

namespace crema::actors {

struct scheduler_dependencies : shard_dependencies {
  random_source& random;
  record_clock& records;
  std::vector<context_status>& contexts;
  const locator& locations;
  message_dispatcher& dispatcher;
  telemetry::job_progress& jobs;
};

/// Spawns the scheduler. `parent` monitors the new actor.
caf::actor spawn_scheduler(base_actor& parent, const scheduler_dependencies& shared);

/// Returns the schedule's first due time after `after`, or nullopt if the schedule has no calendar or no further due time. Thread-safe.
std::optional<timestamp> next_due_time(const schedule_declaration& schedule, const system_declaration& system,
                                       const runtime_settings& settings, timestamp after);

/// Reports the cron expression, the time zone, and the last and next due time of each schedule that fires in this shard and whose context
/// is in use. Thread-safe.
std::vector<reports::schedule> schedules_report(const system_declaration& system, const runtime_settings& settings,
                                                const storage::snapshot& stored, timestamp now);

}  // namespace crema::actors
