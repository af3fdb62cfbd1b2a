// Validates a system's grants (the permissions of roles), and converts them to and from the JSON that operators read and write.
#pragma once

#include <crema/declaration.hpp>
#include <string>
#include <vector>

namespace crema {

/// Returns an error message for each grant that names an unknown field or operation, can never apply, or is bypassed by another grant.
std::vector<std::string> validate_grants(const system_declaration& system, const resource_declaration& r);

/// Parses grants in the format of reports::permissions_of() (permissions.md), and replaces the grants of the collections that the text
/// names. Other collections keep their grants. Throws std::invalid_argument, whose message names the collection and the error.
void set_permissions(system_declaration& system, const std::string& text);

}  // namespace crema
