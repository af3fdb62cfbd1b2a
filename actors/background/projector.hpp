// Keeps the views of one context current. It receives committed records in batches, and commits the changed rows with the new checkpoint.
// At startup, or when it falls behind, it reads the journal instead. A view that is being built belongs to the builder until it is
// complete.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include <crema/declaration.hpp>
#include <crema/record.hpp>
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/faults.hpp"
#include "actors/runtime/journal.hpp"
#include "actors/runtime/span_recorder.hpp"
#include "actors/settings.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// How often each record failed to be projected. Outlives the projector, so that a restart remembers.
using projection_failures = std::map<std::uint64_t, std::uint32_t>;

struct projector_dependencies {
  const system_declaration& system;
  const type_catalog& types;
  const runtime_settings& settings;
  const clock& time;
  storage::store& store;
  actors::journal& journal;
  fault_registry& faults;
  span_recorder& spans;
};

/// `parent` monitors it.
caf::actor spawn_projector(base_actor& parent, const projector_dependencies& shared, const context_declaration& context, fence guard,
                           std::shared_ptr<projection_failures> failures);

}  // namespace crema::actors
