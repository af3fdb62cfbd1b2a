// Supervises the actors of one context, and starts and stops them.
#pragma once

#include <cstdint>
#include <functional>

#include "actors/execution/base_actor.hpp"
#include "actors/supervision/services.hpp"

namespace crema::actors {

/// Starts or stops a context. Sent to the root, which forwards it. `done` is called when the context accepts messages, or has fully
/// stopped.
struct context_switch {
  std::uint16_t context = 0;
  bool running = false;
  std::function<void()> done;
};

/// `parent` monitors it. `running`: false where an operator has stopped the context.
caf::actor spawn_context_supervisor(base_actor& parent, services& shared, const context_declaration& context, bool running);

}  // namespace crema::actors
