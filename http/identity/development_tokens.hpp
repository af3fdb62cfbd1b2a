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
  std::vector<std::pair<std::string, std::string>> more;  ///< claims that identify the user's own rows, such as {"customerId", "11"}
  std::int64_t from_s = 0, until_s = 0;                   ///< the times of issue and of expiry, in seconds since 1970
};

/// Creates a token of the default issuer, and signs it with the key in `directory`. Generates that key if it does not exist yet. The public
/// key is written to tokens.json in the same directory, for use as security.keysFile. Throws std::runtime_error or storage::storage_error.
std::string make_development_token(const std::filesystem::path& directory, const development_claims& given);

}  // namespace crema::identity
