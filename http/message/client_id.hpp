#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace crema::http {

/// A client as a path of nested groups, from the widest to the client itself. Each is a hash, and those after the end are 0.
struct client_id {
  static constexpr std::uint64_t strangers = 1, users = 2;  ///< the widest groups

  std::array<std::uint64_t, 5> groups{};

  bool is_stranger() const noexcept { return groups.front() == strangers; }
  bool operator==(const client_id&) const = default;
};

/// A stranger. The groups are the prefixes /16, /24, /28 and /32 of IPv4, or /32, /48, /56 and /64 of IPv6.
client_id client_at(std::string_view address);
client_id user_named(std::string_view name);

}  // namespace crema::http
