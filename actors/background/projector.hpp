// Keeps the views of one context current. It receives committed records in batches, and commits the changed rows with the new checkpoint.
// At startup, or when it falls behind, it reads the journal instead. A view that is being built, or could not apply an event, belongs
// to the builder until it is complete.
#pragma once

#include <crema/record.hpp>
#include "actors/dispatch/context_status.hpp"
#include "actors/dispatch/directory.hpp"
#include "actors/dispatch/span_recorder.hpp"
#include "actors/execution/base_actor.hpp"
#include "actors/faults/faults.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/duty.hpp"

namespace crema::actors {

struct projector_dependencies : shard_dependencies {
  fault_registry& faults;
  span_recorder& spans;
  actors::directory& directory;
  context_status& status;
  telemetry::duty_progress& duties;
};

/// `parent` monitors it.
caf::actor spawn_projector(base_actor& parent, const projector_dependencies& shared, const context_declaration& context, fence guard);

}  // namespace crema::actors
