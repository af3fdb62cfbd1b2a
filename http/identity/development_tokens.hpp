// Development tokens, for use without an authorization server.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace crema::identity {

struct development_claims {
  std::vector<std::string> roles;
  std::vector<std::pair<std::string, std::string>> more;  ///< claims of ownership: "customerId", "11"
  std::int64_t from_s = 0, until_s = 0;                   ///< since 1970
};

/// Creates a token of the default issuer, signed with the key in `directory`, which is generated if missing. tokens.json in that directory
/// has the public key, for security.keysFile. Throws std::runtime_error, storage::storage_error.
std::string make_development_token(const std::filesystem::path& directory, const development_claims& says);

}  // namespace crema::identity
