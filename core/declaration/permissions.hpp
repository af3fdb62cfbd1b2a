// The grants of a system as operators read and write them.
#pragma once

#include <crema/declaration.hpp>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

namespace crema {

/// One sentence for each grant that names an unknown field or operation, can never apply, or is bypassed by another.
std::vector<std::string> validate_grants(const system_declaration& system, const resource_declaration& r);

/// Each collection with its grants: {"orders": [{"role": "customer", "own": "customerId", "may": ["read", "create"]}]}.
nlohmann::json permissions_of(const system_declaration& system);
/// Reads grants in the same format (docs/access.md). They replace the grants of the named collections only. Throws std::invalid_argument
/// with the collection and the error.
void set_permissions(system_declaration& system, const std::string& text);

}  // namespace crema
