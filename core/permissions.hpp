// The grants of a system as operators read and write them.
#pragma once

#include <crema/declaration.hpp>
#include <nlohmann/json_fwd.hpp>
#include <string>

namespace crema {

/// Empty: each grant is of something that can be done there.
std::string mistake_in_grants(const resource_declaration& r);

/// Each collection with its grants: {"orders": [{"role": "customer", "own": "phoneNumber", "may": ["read", "create"]}]}.
nlohmann::json permissions_of(const system_declaration& system);
/// The same, read from an operator's text (docs/access.md): a collection that is named has these grants only, the others stay as they
/// are. Throws std::invalid_argument, which names the collection and what is wrong.
void set_permissions(system_declaration& system, const std::string& text);

}  // namespace crema
