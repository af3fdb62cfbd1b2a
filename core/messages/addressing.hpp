#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema {

/// Returns the key of the aggregate that receives the command, or an empty string if the context has no keys. Call address_key() inside a
/// step (core/base/process/step.hpp), which guards against crashes and hangs in application code. Besides the context's key function,
/// address_key() calls the placement function, which chooses the shard, only to check that the call returns. Both functions are pure, so
/// the engine can afterwards call them for this command outside a step.
inline std::string address_key(const context_declaration& receiver, const value& command) {
  if (receiver.placement_hash) receiver.placement_hash(command);
  return receiver.key_of ? receiver.key_of(command) : std::string();
}

}  // namespace crema
