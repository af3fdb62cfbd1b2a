// Settings for token validation.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <string>

namespace crema::identity {

struct token_settings {
  std::filesystem::path keys_file;  ///< a JSON Web Key Set; empty: no token is required
  std::string keys_url;             ///< where it comes from, if it is not given as a file
  std::chrono::seconds keys_every{300};
  std::string issuer = "crema", audience = "crema";
  std::string roles_claim = "roles";  ///< the path of the roles claim: "realm_access.roles"
  std::int64_t leeway_s = 60;         ///< allowed clock skew
  /// Set with `keys_url`: fetches the keys, unless it has just done so. Does not block. Then calls `done`, on any thread.
  std::function<void(std::function<void()> done)> refresh_keys = {};
};

/// Settings for browser sign-in at the issuer (OpenID Connect).
struct sign_in_settings {
  std::string client_id;          ///< empty: browser sign-in is off
  std::string client_secret;      ///< empty: a public client
  std::string scopes = "openid";  ///< the OAuth scopes to request
};

}  // namespace crema::identity
