// A registry of the types that the program's rules use as events, asks and replies. Each use registers its type before main() begins
// (decider.hpp). At startup, the registry is compared with the declarations, so that a missing declaration is found before any rule runs.
#pragma once

#include <span>
#include <typeinfo>

#include <crema/declaration.hpp>

namespace crema {

struct used_type {
  detail::type_use use;
  const record_type& (*type)();
  const std::type_info* cpp_type;
};

/// All registered uses. The list does not change after main() has begun.
std::span<const used_type> used_types();

/// Throws std::logic_error if a rule records an event, or asks a command, that no context lists. `systems` must contain all systems of the
/// program. A program may link rules that it does not serve, such as the rules of a module. Therefore, a type is checked only if it is in
/// the same C++ namespace as a declared type.
void check_used_types(std::span<const system_declaration> systems);

}  // namespace crema
