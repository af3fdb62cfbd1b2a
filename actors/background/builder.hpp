// The builder is the actor that builds views and finders in the background (storage/tables/build.hpp). It runs the builds that were planned
// at startup, and the builds of views that have failed since then. The builds take turns, one step at a time.
//
// The builder runs under the root supervisor on the shard's leader. All progress is stored, so a restart of the builder loses no work.
#pragma once

#include "actors/execution/base_actor.hpp"
#include "actors/journal/shard_dependencies.hpp"
#include "core/base/telemetry/background_job.hpp"

namespace crema::actors {

/// Tells the builder that the store has a new unfinished build.
struct build_added {};

struct builder_dependencies : shard_dependencies {
  telemetry::job_progress& jobs;
};

/// Spawns the builder. `parent` monitors the new actor.
caf::actor spawn_builder(base_actor& parent, const builder_dependencies& shared);

}  // namespace crema::actors
