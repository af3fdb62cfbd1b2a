#pragma once

#include <crema/declaration.hpp>
#include "actors/execution/clock.hpp"
#include "actors/journal/journal.hpp"
#include "actors/settings.hpp"
#include "storage/store.hpp"

namespace crema::actors {

/// The dependencies of every actor that reads or writes its shard's data. All of these objects outlive the actors.
struct shard_dependencies {
  const system_declaration& system;
  const type_catalog& types;
  const runtime_settings& settings;
  const clock& time;
  storage::store& store;
  actors::journal& journal;
};

}  // namespace crema::actors
