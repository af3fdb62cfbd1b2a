// Determines the client's address and the server's external URL from Host, X-Forwarded-* and Forwarded (RFC 7239), given the trusted
// proxies.
//
// If any of X-Forwarded-For, -Proto, -Host or -Port is present, Forwarded is ignored. Most proxies set the X-Forwarded-* headers, and pass
// on a Forwarded header that the client may have forged. X-Forwarded-Prefix has no equivalent in Forwarded, so it applies in both cases.
// All functions are pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "http/message/message.hpp"

namespace crema::http {

/// An IPv4 or IPv6 address as 16 bytes. IPv4 addresses are mapped to IPv6, so ::ffff:10.0.0.1 and 10.0.0.1 are equal.
using address_bytes = std::array<std::uint8_t, 16>;
std::optional<address_bytes> parse_address(std::string_view text);
bool is_ipv4(const address_bytes& address) noexcept;
/// Keeps the first `bits` of the address's 128 bits, and sets the rest to 0.
address_bytes prefix_of(address_bytes address, int bits) noexcept;

/// A set of IP addresses and CIDR blocks, such as the trusted proxies.
class address_list {
 public:
  /// Throws std::invalid_argument if an entry is neither an address nor a CIDR block. The message names the entry.
  explicit address_list(const std::vector<std::string>& entries);
  bool contains(std::string_view address) const;

 private:
  struct block {
    address_bytes base;
    int bits;
  };
  std::vector<block> blocks_;
};

/// Whether the text is a well-formed host with an optional port, such as "app.example:8080" or "[::1]:8080".
bool is_authority(std::string_view text) noexcept;
/// Returns the host without the port, and without the brackets of an IPv6 address.
std::string_view host_in(std::string_view authority) noexcept;
/// Whether the client uses TLS, with this node or with a trusted proxy.
bool is_https(const request& r) noexcept;

/// Returns the URL with which absolute links begin, such as "https://app.example/api". `own_prefix` is the system's path prefix, which is
/// appended.
std::string base_url(const request& r, std::string_view own_prefix);

/// Whether a proxy forwarded the request.
bool was_forwarded(const request& r) noexcept;

/// Returns the path prefix that a trusted proxy has removed (X-Forwarded-Prefix), such as "/api", or an empty string.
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

/// Returns the client's IP address. That is the peer's address or, behind trusted proxies, the last address in X-Forwarded-For that is not
/// a trusted proxy.
std::string_view client_address(const request& r, const address_list& trusted);
/// Truncates the address so that it no longer identifies a household: to its /24 for IPv4, or its /48 for IPv6.
std::string anonymized(std::string_view address);

}  // namespace crema::http
