// The actor that checks the existing rows of a shard against their constraints, while the shard serves (change-a-schema.md). It sends
// the request `check_constraints` to each aggregate, so a row is checked under the same locks as a step, in every layout. Afterwards it
// checks the violating rows periodically, until they are corrected.
//
// It runs under the root supervisor on the shard's leader, and only if the shard has a context with constraints. Its progress and its
// findings are stored (storage/tables/constraint_progress.hpp), and the health report reads them from there.
#pragma once

#include "actors/dispatch/message_dispatcher.hpp"
#include "actors/dispatch/request_counts.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/background_job.hpp"

namespace crema::actors {

struct constraint_checker_dependencies : shard_dependencies {
  message_dispatcher& dispatcher;
  const request_counts& requests;
  random_source& random;
  telemetry::job_progress& jobs;
};

/// Spawns the checker. `parent` monitors the new actor.
caf::actor spawn_constraint_checker(base_actor& parent, const constraint_checker_dependencies& shared);

}  // namespace crema::actors
