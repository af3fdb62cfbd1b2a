// Settings for token validation.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

namespace crema::identity {

struct token_settings {
  std::filesystem::path keys_file;  ///< a JSON Web Key Set; if empty, tokens are not accepted
  std::string keys_url;             ///< the URL from which the key set is fetched, if no file is configured
  std::chrono::seconds keys_every{300};
  std::string issuer = "crema", audience = "crema";
  std::string roles_claim = "roles";  ///< the path of the roles claim: "realm_access.roles"
  std::int64_t leeway_s = 60;         ///< allowed clock skew
  /// Fetches the key set from `keys_url` again, unless it was fetched moments ago, and then calls `done` on any thread. The function does
  /// not block. It is set only if `keys_url` is set.
  std::function<void(std::function<void()> done)> refresh_keys = {};
  /// The signed-out tokens that the node has stored, as revocation_list::lines() returns them.
  std::string stored_revocations = {};
  /// Durably replaces the stored revocations. It blocks, and throws if it fails. If it is unset, revocations are kept only in memory.
  std::function<void(const std::string& lines)> store_revocations = {};
};

/// Settings for browser sign-in at the issuer (OpenID Connect).
struct sign_in_settings {
  std::string client_id;          ///< if empty, sign-in at the issuer is off
  std::string client_secret;      ///< empty for a public OAuth client, which has no secret
  std::string scopes = "openid";  ///< the OAuth scopes to request
};

}  // namespace crema::identity
