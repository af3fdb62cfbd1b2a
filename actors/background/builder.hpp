// Runs the builds of views and finders (storage/tables/build.hpp), one step at a time, round robin: those planned at startup, and those of
// views that have failed since. Runs under the leader's root supervisor. All progress is stored, so it can be restarted without loss.
#pragma once

#include <crema/declaration.hpp>
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/journal.hpp"
#include "actors/settings.hpp"
#include "core/base/telemetry/duty.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// To the builder: the store has a new unfinished build.
struct build_added {};

struct builder_dependencies {
  const system_declaration& system;
  const type_catalog& types;
  const runtime_settings& settings;
  const clock& time;
  const storage::store& store;
  actors::journal& journal;
  telemetry::duty_progress& duties;
};

/// `parent` monitors it.
caf::actor spawn_builder(base_actor& parent, const builder_dependencies& shared);

}  // namespace crema::actors
