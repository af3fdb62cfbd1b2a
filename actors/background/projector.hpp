// The projector is the actor that updates the views of one context. It receives committed records from the journal in batches, and commits
// the changed rows together with the views' new checkpoint. At startup, or when it has fallen behind, it reads the stored journal instead.
//
// The projector does not update a view that is being built, or that could not apply an event. The builder is responsible for such a view
// until the view is complete.
#pragma once

#include <crema/record.hpp>
#include "actors/background/view_waiters.hpp"
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/faults/faults.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/background_job.hpp"

namespace crema::actors {

struct projector_dependencies : shard_dependencies {
  fault_registry& faults;
  span_recorder& spans;
  actors::directory& directory;
  context_status& status;
  telemetry::job_progress& jobs;
  view_waiters& readers;
};

/// Spawns the projector of `context`. `parent` monitors the new actor.
caf::actor spawn_projector(base_actor& parent, const projector_dependencies& shared, const context_declaration& context, fence guard);

}  // namespace crema::actors
