// Durable timers: when one is due, its message moves from the timers to its receiver's lane, in one record, and is dispatched.
#pragma once

#include <vector>

#include <crema/record.hpp>
#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/clock.hpp"
#include "actors/runtime/context_status.hpp"
#include "actors/runtime/directory.hpp"
#include "actors/runtime/journal.hpp"
#include "actors/runtime/message_dispatcher.hpp"
#include "actors/runtime/record_clock.hpp"
#include "actors/settings.hpp"
#include "storage/store.hpp"

namespace crema::actors {

struct timers_dependencies {
  const type_catalog& types;
  const runtime_settings& settings;
  const clock& time;
  storage::store& store;
  actors::journal& journal;
  record_clock& records;
  std::vector<context_status>& contexts;
  message_dispatcher& dispatcher;
  actors::directory& directory;
};

/// `parent` monitors it.
caf::actor spawn_timers(base_actor& parent, const timers_dependencies& shared);

}  // namespace crema::actors
