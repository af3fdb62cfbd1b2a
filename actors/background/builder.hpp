// Runs the builds of views and finders (storage/tables/build.hpp), one step at a time, round robin: those planned at startup, and those of
// views that have failed since. Runs under the leader's root supervisor. All progress is stored, so it can be restarted without loss.
#pragma once

#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/duty.hpp"

namespace crema::actors {

/// To the builder: the store has a new unfinished build.
struct build_added {};

struct builder_dependencies : shard_dependencies {
  telemetry::duty_progress& duties;
};

/// `parent` monitors it.
caf::actor spawn_builder(base_actor& parent, const builder_dependencies& shared);

}  // namespace crema::actors
