#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace crema::http {

/// Identifies a client for quotas, as a path of nested groups from the widest group to the client itself. Each element is a hash, and
/// unused elements at the end are 0.
struct client_id {
  static constexpr std::uint64_t anonymous = 1, users = 2;  ///< the widest groups

  std::array<std::uint64_t, 5> groups{};

  bool is_anonymous() const noexcept { return groups.front() == anonymous; }
  bool operator==(const client_id&) const = default;
};

/// Returns the id of an anonymous client at this address. Its groups are the prefixes /16, /24, /28 and /32 of IPv4, or /32, /48, /56 and
/// /64 of IPv6.
client_id client_at(std::string_view address);
client_id user_named(std::string_view name);

}  // namespace crema::http
