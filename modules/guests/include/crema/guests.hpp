// Guests: people without an account. A guest's browser makes a random key, and sends it in the header Crema-Guest-Key. Such a request has
// the role "anonymous", and owns the rows whose guestDigest is the digest of its key. docs/how-to/sign-in.md is the reference.
//
//   struct place_order : command<"place_order", lines, guest_digest, guest_network> {};
//   s.context<order>(…).permits_own(anonymous_role, &order::guest_digest, {"create", "read"});
//
// The HTTP API fills in the guest_digest and guest_network of a command. A client cannot set them in the request's body.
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

  std::optional<std::string> guest_digest{};  ///< the digest of the guest's key; null if the request had no key

  static field_list fields() { return {field<&guest_digest::guest_digest>(field_name).hide().identifies_person()}; }
};

/// A coarse hash of the client's address, for limits such as open orders per network. Requests from one address (in IPv6, from one /64)
/// have the same value, and addresses of one network have the same leading bits. Many addresses share each value, so the value does not
/// identify a person.
struct guest_network {
  static constexpr std::string_view field_name = "guestNetwork";
  static constexpr std::int32_t count = 4096;
  /// The bit shifts that group addresses by network, from the widest group to the narrowest. `guest_network >> 8` is the same for all
  /// addresses of one internet provider. Likewise, the shift 4 groups one site, the shift 2 one household, and the shift 0 one address.
  static constexpr std::array<int, 4> shifts{8, 4, 2, 0};
  /// This amount is added to `guest_network` if staff have recently used the same address, which suggests that the guest is on the
  /// premises.
  static constexpr std::int32_t on_site = count;

  std::int32_t guest_network = 0;  ///< below `count`, unless `on_site` is added

  static field_list fields() { return {field<&guest_network::guest_network>(field_name).hide()}; }
};

}  // namespace crema
