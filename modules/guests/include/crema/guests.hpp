// Guests: people without an account. A guest's browser makes a random key, and sends it in the header Crema-Guest-Key. Such a request has
// the role "anonymous", and owns the rows whose guestDigest is the digest of its key. docs/access.md is the reference.
//
//   struct place_order : command<"place_order", lines, guest_digest, guest_network> {};
//   s.context<order>(…).permits_own(anonymous_role, &order::guest_digest, {"create", "read"});
//
// A command that has these parts gets them from the HTTP API, never from the request's body.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <crema/record.hpp>
#include <crema/sender.hpp>

namespace crema {

struct guest_digest {
  static constexpr std::string_view field_name = "guestDigest";

  std::optional<std::string> guest_digest{};  ///< null: the request had no key

  static field_list fields() { return {field<&guest_digest::guest_digest>(field_name).hide().identifies_person()}; }
};

/// For limits: requests from one address (IPv6: one /64) have the same number. Many addresses share each, so it identifies nobody.
/// Addresses of one network have the same leading bits.
struct guest_network {
  static constexpr std::string_view field_name = "guestNetwork";
  static constexpr std::int32_t count = 4096;
  /// `guest_network >> shift` is the same within a provider, a site, a household and an address.
  static constexpr std::array<int, 4> shifts{8, 4, 2, 0};
  static constexpr std::int32_t on_site = count;  ///< is added for an address that staff have used recently

  std::int32_t guest_network = 0;  ///< below `count`, unless `on_site` is added

  static field_list fields() { return {field<&guest_network::guest_network>(field_name).hide()}; }
};

}  // namespace crema
