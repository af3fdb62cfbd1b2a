#pragma once

#include <crema/declaration.hpp>
#include "actors/execution/clock.hpp"
#include "actors/journal/journal.hpp"
#include "actors/settings.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// What every actor that reads or writes its shard's data uses. All of it outlives the actors.
struct shard_dependencies {
  const system_declaration& system;
  const type_catalog& types;
  const runtime_settings& settings;
  const clock& time;
  storage::store& store;
  actors::journal& journal;
};

}  // namespace crema::actors
