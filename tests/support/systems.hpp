// The systems of the program `crema`, by name. Link `behaviors`.
#pragma once

#include "app/commands/system_catalog.hpp"
#include "app/systems.hpp"

namespace crema {

inline const commands::system_catalog& shipped_catalog() {
  static const commands::system_catalog catalog(shipped_systems());
  return catalog;
}
inline std::vector<std::string> system_names() { return shipped_catalog().names(); }
inline system_declaration find_system(std::string_view name) { return shipped_catalog().find(name); }

}  // namespace crema
