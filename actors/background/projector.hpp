// Keeps the views of one context current. It receives committed records in batches, and commits the changed rows with the new checkpoint.
// At startup, or when it falls behind, it reads the journal instead. A view that is being built, or could not apply an event, belongs
// to the builder until it is complete.
#pragma once

#include <crema/declaration.hpp>
#include <crema/record.hpp>
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/context_status.hpp"
#include "actors/runtime/directory.hpp"
#include "actors/runtime/faults.hpp"
#include "actors/runtime/journal.hpp"
#include "actors/runtime/span_recorder.hpp"
#include "core/base/telemetry/duty.hpp"
#include "storage/store.hpp"

namespace crema::actors {

struct projector_dependencies {
  const system_declaration& system;
  const type_catalog& types;
  const runtime_settings& settings;
  const clock& time;
  storage::store& store;
  actors::journal& journal;
  fault_registry& faults;
  span_recorder& spans;
  actors::directory& directory;
  context_status& status;
  telemetry::duty_progress& duties;
};

/// `parent` monitors it.
caf::actor spawn_projector(base_actor& parent, const projector_dependencies& shared, const context_declaration& context, fence guard);

}  // namespace crema::actors
