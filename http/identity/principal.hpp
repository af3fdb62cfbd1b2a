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

/// The built-in roles. A manager has full access to the data, and an operator has full access to the node.
inline constexpr std::string_view manager = "manager", operator_role = "operator";

struct principal {
  std::string subject;
  std::vector<std::string> roles;
  nlohmann::json claims;        ///< an object with all claims
  std::int64_t until_s = 0;     ///< expiry, in seconds since 1970
  crema::principal recorded{};  ///< the kind and id that the journal stores with this principal's changes

  bool has(std::string_view role) const { return std::find(roles.begin(), roles.end(), role) != roles.end(); }
};

struct verification_result {
  std::shared_ptr<const principal> requester;
  std::string rejected;  ///< if `requester` is null, the reason, which is shown to the client
};

/// Returns the string member `name` of the object, or an empty string if the member is missing or is not a string.
std::string text_at(const nlohmann::json& object, const char* name);
/// The principal's name for the audit log: the token's subject, or else its roles.
std::string name_of(const principal& requester);
/// Returns a name that stays the same when the token is renewed: the claim `sub`, or else all claims except the times and the token id.
std::string stable_name_of(const principal& requester);
/// Returns the claim `name` as seconds since 1970, or nullopt if it is missing or is not a number.
std::optional<std::int64_t> time_at(const nlohmann::json& claims, const char* name);

/// `roles_claim`: the path of the roles claim, such as "realm_access.roles". Its value is a string or a list of strings.
std::shared_ptr<principal> make_principal(principal_kind kind, nlohmann::json claims, std::string_view roles_claim, std::int64_t until_s);

}  // namespace crema::identity
