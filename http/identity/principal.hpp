// A principal: the sender of requests, described by the JSON claims of a token or machine entry. Immutable and thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <crema/principal.hpp>

namespace crema::identity {

/// The roles with full access to the data and to the node, respectively.
inline constexpr std::string_view manager = "manager", operator_role = "operator";

struct principal {
  std::string subject;
  std::vector<std::string> roles;
  nlohmann::json claims;        ///< an object with all claims
  std::int64_t until_s = 0;     ///< expiry, in seconds since 1970
  crema::principal recorded{};  ///< the part that is stored with its changes

  bool has(std::string_view role) const { return std::find(roles.begin(), roles.end(), role) != roles.end(); }
};

struct verdict {
  std::shared_ptr<const principal> requester;
  std::string refused;  ///< on failure: the reason, which the client sees
};

/// Empty: there is none.
std::string text_at(const nlohmann::json& object, const char* name);
/// The principal's name for the audit log: the token's subject, or else its roles.
std::string name_of(const principal& requester);
/// Stays the same when the token is renewed: its `sub`, or else all its other claims.
std::string stable_name_of(const principal& requester);
/// Seconds since 1970.
std::optional<std::int64_t> time_at(const nlohmann::json& claims, const char* name);

/// `roles_claim`: the path of the roles claim, such as "realm_access.roles". Its value is a string or a list of strings.
std::shared_ptr<principal> make_principal(principal_kind kind, nlohmann::json claims, std::string_view roles_claim, std::int64_t until_s);

}  // namespace crema::identity
