// Development tokens: for those who have no authorisation server yet.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace crema::identity {

struct development_claims {
  std::vector<std::string> roles;
  std::vector<std::pair<std::string, std::string>> more;  ///< what is the person's own: "phoneNumber", "01012345678"
  std::int64_t from_s = 0, until_s = 0;                   ///< since 1970
};

/// A token of the default issuer, signed with the key in `directory`. That is made where it is missing, and tokens.json beside it has what
/// checks it: for security.keysFile. Throws std::runtime_error, storage::storage_error.
std::string make_development_token(const std::filesystem::path& directory, const development_claims& says);

}  // namespace crema::identity
