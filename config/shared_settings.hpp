// Lists what the nodes of a cluster compare with each other: the settings that are declared with an `agreement` (registry.hpp), whether
// sign-in is required, and the permissions of each role.
#pragma once

#include <vector>

#include <crema/declaration.hpp>
#include "cluster/settings.hpp"
#include "config/registry.hpp"

namespace crema::config {

/// Nodes compare all settings that enable authentication as if they were one setting with this name. The name is also used in
/// cluster.allowOpen. It is FROZEN (must never change).
inline constexpr const char* sign_in_name = "sign-in";

/// Returns the values that this node compares with other nodes. `declared` is the system as its code declares it, and `served` is the same
/// system with the permissions of security.permissionsFile. The result contains no secret.
std::vector<cluster::shared_setting> shared_settings_of(const values& v, const system_declaration& declared,
                                                        const system_declaration& served);

/// Validates cluster.allowOpen. That list may name only settings that can give clients more access, such as "sign-in". Returns an error
/// message if the list has any other name.
std::optional<std::string> check_allow_open(const values& v);

}  // namespace crema::config
