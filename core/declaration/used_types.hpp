// The types that the program's rules record, ask and answer with. Each registers itself before main() (decider.hpp).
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

/// Does not change once main() has begun.
std::span<const used_type> used_types();

/// Throws std::logic_error if a rule records an event, or asks a command, that no context lists. `systems` are all of the program.
/// A program may link rules that it does not serve, such as a module's. So only the namespaces of the contexts' own types are checked.
void check_used_types(std::span<const system_declaration> systems);

}  // namespace crema
