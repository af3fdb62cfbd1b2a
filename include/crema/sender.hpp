// The roles of a command's sender, for rules that must not trust a customer's input. A command that has this part gets it from the HTTP
// API, never from the request's body. It is a field of the command, so it stays with a command that is forwarded or replayed.
#pragma once

#include <string>
#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// The role of a client without an account.
inline constexpr char anonymous_role[] = "anonymous";

struct sender {
  static constexpr std::string_view field_name = "senderRoles";

  std::string sender_roles{};  ///< the roles whose grants allow this command, each in brackets: "[guest][host]"

  static std::string listed(std::string_view role) { return "[" + std::string(role) + "]"; }
  /// True for a manager, and for every request if the node requires no token.
  bool is_trusted() const noexcept { return sender_roles.empty(); }
  bool acts_as(std::string_view role) const { return sender_roles.find(listed(role)) != std::string::npos; }

  static field_list fields() { return {field<&sender::sender_roles>(field_name).hide()}; }
};

}  // namespace crema
