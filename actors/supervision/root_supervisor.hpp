// The root of a shard's supervision tree. It receives context_switch, faults_changed and waiting_change, and forwards them to its children.
#pragma once

#include <functional>
#include <string>

#include "actors/supervision/context_supervisor.hpp"

namespace crema::actors {

/// Spawns the root supervisor. If the node cannot continue, `on_fatal` is called with the reason.
caf::actor spawn_root_supervisor(caf::actor_system& actors, services& shared, std::function<void(const std::string&)> on_fatal);

}  // namespace crema::actors
