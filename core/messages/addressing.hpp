#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema {

/// The key of the command's receiver; empty if it has none. Also evaluates its placement. Both are an author's pure functions, so once
/// this has returned in a step (core/base/process/step.hpp), the engine may call them outside one.
inline std::string address_key(const context_declaration& receiver, const value& command) {
  if (receiver.placement_hash) receiver.placement_hash(command);
  return receiver.key_of ? receiver.key_of(command) : std::string();
}

}  // namespace crema
