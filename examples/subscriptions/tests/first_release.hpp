#pragma once

#include "subscription.hpp"
#include "system.hpp"

/// The system as it was first released: a payment earned one point, whatever its amount.
inline crema::system_declaration first_release() {
  auto system = domain::declare();
  auto& context = system.contexts[system.context_named("subscription").index];
  context.version = 1;
  for (auto& e : context.events)
    if (e.type == &crema::type_of<domain::payment_received>())
      e.evolve = [](void* state, const void*) { ++static_cast<domain::subscription*>(state)->points; };
  return system;
}
