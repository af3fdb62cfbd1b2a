// Somebody who sends requests, as the claims (a JSON object) of a token or of a machine's entry tell. Immutable: any thread may read it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace crema::identity {

/// May do everything to the data; and everything to the node.
inline constexpr std::string_view manager = "manager", operator_role = "operator";

struct person {
  std::string subject;
  std::vector<std::string> roles;
  nlohmann::json claims;     ///< an object: all that is said
  std::int64_t until_s = 0;  ///< from then on it does not count; since 1970

  bool has(std::string_view role) const { return std::find(roles.begin(), roles.end(), role) != roles.end(); }
};

struct verdict {
  std::shared_ptr<const person> who;
  std::string refused;  ///< where there is none: why; the client is told so
};

/// Empty: there is none.
std::string text_at(const nlohmann::json& object, const char* name);
/// Who it is, for the audit log: the token's subject, or else its roles.
std::string name_of(const person& who);
/// Stays the same when the token is renewed: its `sub`, or else all its other claims.
std::string lasting_name_of(const person& who);
/// Seconds since 1970.
std::optional<std::int64_t> time_at(const nlohmann::json& claims, const char* name);

/// `roles_claim`: where the roles stand, "realm_access.roles"; one text, or a list of them.
std::shared_ptr<person> make_person(nlohmann::json claims, std::string_view roles_claim, std::int64_t until_s);

}  // namespace crema::identity
