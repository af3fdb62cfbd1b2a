// Gives a rule the roles of a command's sender, so that the rule can treat input from customers differently from input from staff. Add
// `sender` to the parts of a command. The HTTP API fills it in from the client's credentials, never from the request's body. Because it is
// a field of the command, it is preserved when the command is forwarded to another node or replayed.
#pragma once

#include <string>
#include <string_view>

#include <crema/record.hpp>

namespace crema {

/// The role of a client without an account.
inline constexpr char anonymous_role[] = "anonymous";

struct sender {
  static constexpr std::string_view field_name = "senderRoles";

  std::string sender_roles{};  ///< the sender's roles whose grants allow this command, each in brackets: "[guest][host]"

  static std::string listed(std::string_view role) { return "[" + std::string(role) + "]"; }
  /// Whether the sender may send the command without a declared permission (grant). True for a manager, and for every client if the node
  /// requires no token.
  bool is_trusted() const noexcept { return sender_roles.empty(); }
  /// Whether the sender has this role, and the role has a permission (grant) for this command.
  bool acts_as(std::string_view role) const { return sender_roles.find(listed(role)) != std::string::npos; }

  static field_list fields() { return {field<&sender::sender_roles>(field_name).hide()}; }
};

}  // namespace crema
