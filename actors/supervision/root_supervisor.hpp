// The root of the supervision tree. It takes context_switch and faults_changed.
#pragma once

#include <functional>
#include <string>

#include "actors/supervision/context_supervisor.hpp"

namespace crema::actors {

/// `give_up` receives the reason why the node cannot continue.
caf::actor spawn_root_supervisor(caf::actor_system& actors, services& shared, std::function<void(const std::string&)> give_up);

}  // namespace crema::actors
