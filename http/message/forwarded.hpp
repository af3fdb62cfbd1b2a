// Determines the client's address and the server's external URL from Host, X-Forwarded-* and Forwarded (RFC 7239), given the trusted
// proxies.
//
// If any of X-Forwarded-For, -Proto, -Host or -Port is present, Forwarded is ignored: most proxies set the former, and pass on a Forwarded
// header that the client may have forged. X-Forwarded-Prefix has no equivalent in Forwarded, and applies with both. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/message/message.hpp"

namespace crema::http {

/// An IPv4 or IPv6 address as 16 bytes (IPv4 mapped, so that ::ffff:10.0.0.1 and 10.0.0.1 are one).
using address_bytes = std::array<std::uint8_t, 16>;
std::optional<address_bytes> parse_address(std::string_view text);
bool is_ipv4(const address_bytes& address) noexcept;
/// Keeps so many of the 128 bits.
address_bytes prefix_of(address_bytes address, int bits) noexcept;

/// Addresses and CIDR blocks.
class address_list {
 public:
  /// Throws std::invalid_argument naming the entry that is neither.
  explicit address_list(const std::vector<std::string>& entries);
  bool contains(std::string_view address) const;

 private:
  struct block {
    address_bytes base;
    int bits;
  };
  std::vector<block> blocks_;
};

/// A host, with a port or without: "app.example:8080", "[::1]:8080". Refuses whatever could not be one.
bool is_authority(std::string_view text) noexcept;
/// Without port and brackets.
std::string_view host_in(std::string_view authority) noexcept;
/// Whether the client uses TLS, with this node or with a trusted proxy.
bool is_https(const request& r) noexcept;

/// "https://app.example/api": what absolute links begin with. `own_prefix` as in the settings.
std::string base_url(const request& r, std::string_view own_prefix);

/// Whether a proxy forwarded the request.
bool was_forwarded(const request& r) noexcept;

/// The path that the proxy in front takes off ("/api"), or "".
std::string_view forwarded_prefix(const request& r) noexcept;

/// If no X-Forwarded-* header was sent, fills their fields from the Forwarded element that the outermost trusted proxy added. Call once per
/// request, before those fields are read.
void read_forwarded(request& r, const address_list& trusted);

/// The server address that the client used.
struct server_address {
  std::string scheme, host;  ///< an IPv6 address without brackets
  std::uint16_t port = 0;
};
server_address address_of(const request& r);

/// The peer, or, behind trusted proxies, the last address in X-Forwarded-For that is not one of them.
std::string_view client_address(const request& r, const address_list& trusted);
/// The address without what identifies a household: its /24, or the /48 of IPv6.
std::string anonymized(std::string_view address);

}  // namespace crema::http
