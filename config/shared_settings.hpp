// Lists what the nodes of a cluster compare: the settings that are declared with an `agreement` (registry.hpp), the sign-in, and the
// grants.
#pragma once

#include <vector>

#include <crema/declaration.hpp>
#include "cluster/settings.hpp"
#include "config/registry.hpp"

namespace crema::config {

/// Stands for all settings that enable authentication, also in cluster.allowOpen. FROZEN
inline constexpr const char* sign_in_name = "sign-in";

/// `served` is `declared` with the grants of security.permissionsFile. The result has no secret.
std::vector<cluster::shared_setting> shared_settings_of(const values& v, const system_declaration& declared,
                                                        const system_declaration& served);

/// cluster.allowOpen may name only what can make a node more open.
std::optional<std::string> check_allow_open(const values& v);

}  // namespace crema::config
