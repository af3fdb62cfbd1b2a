// The actors that work beside requests. Each is described in the file of its name, and is spawned for a supervisor that monitors it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "actors/runtime/base_actor.hpp"
#include "actors/runtime/services.hpp"

namespace crema::actors {

/// How often each record failed to be projected. Outlives the projector, so that a restart remembers.
using projection_failures = std::map<std::uint64_t, std::uint32_t>;

caf::actor spawn_projector(base_actor& parent, services& shared, const context_declaration& context, fence guard,
                           std::shared_ptr<projection_failures> failures);
caf::actor spawn_timers(base_actor& parent, services& shared);
caf::actor spawn_housekeeper(base_actor& parent, services& shared);
caf::actor spawn_bookkeeper(base_actor& parent, services& shared);
caf::actor spawn_fault_keeper(base_actor& parent, services& shared);

}  // namespace crema::actors
