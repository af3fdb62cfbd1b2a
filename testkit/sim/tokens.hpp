// The tokens of simulated clients. They are signed with a key that is generated once for the process. One thread.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "http/identity/settings.hpp"

namespace crema::sim {

/// A server with these settings requires a token, and accepts those below.
identity::token_settings required_tokens();
/// It is valid at any virtual time. `owned`: the claims of ownership.
const std::string& token_for(const std::vector<std::string>& roles, const std::vector<std::pair<std::string, std::string>>& owned = {});
/// Allows everything.
const std::string& staff_token();

}  // namespace crema::sim
