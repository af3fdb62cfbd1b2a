// The bearer tokens of simulated clients. The tokens are signed with a key that is generated once for each process. Not thread-safe.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "http/identity/settings.hpp"

namespace crema::sim {

/// Settings with which a server requires a token, and accepts the tokens from token_for() and staff_token().
identity::token_settings required_tokens();
/// Returns a token with these roles that is valid at any virtual time. `owned` lists the claims that decide which rows the user owns.
const std::string& token_for(const std::vector<std::string>& roles, const std::vector<std::pair<std::string, std::string>>& owned = {});
/// Returns a token with the roles of manager and operator, which permits every request.
const std::string& staff_token();

}  // namespace crema::sim
