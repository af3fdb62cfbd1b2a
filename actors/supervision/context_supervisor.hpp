// Supervises the actors of one context, and starts and stops them.
#pragma once

#include <cstdint>
#include <functional>

#include "actors/execution/base_actor.hpp"
#include "actors/supervision/services.hpp"

namespace crema::actors {

/// A request to start or stop a context. It is sent to the root supervisor, which forwards it to the context's supervisor. `done` is called
/// when the context accepts messages, or has stopped completely.
struct context_switch {
  std::uint16_t context = 0;
  bool running = false;
  std::function<void()> done;
};

/// Spawns the supervisor of a context, monitored by `parent`. `running` is false if an operator has stopped the context.
caf::actor spawn_context_supervisor(base_actor& parent, services& shared, const context_declaration& context, bool running);

}  // namespace crema::actors
