#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema {

/// Returns the key of the aggregate that receives the command, or an empty string if the context has no keys. Call it inside a step
/// (core/base/process/step.hpp), which guards against crashes and hangs in application code. It also calls the context's placement
/// function, only to check that the function returns. Both application functions are pure, so the engine can afterwards call them without
/// that guard.
inline std::string address_key(const context_declaration& receiver, const value& command) {
  if (receiver.placement_hash) receiver.placement_hash(command);
  return receiver.key_of ? receiver.key_of(command) : std::string();
}

}  // namespace crema
