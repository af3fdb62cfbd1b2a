#include "http/message/forwarded.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <stdexcept>
#include <utility>

#include <crema/external/url.hpp>
#include "core/base/text/text.hpp"

namespace crema::http {

namespace {

bool is_alnum(char c) noexcept { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

bool is_port(std::string_view text) noexcept {
  const auto port = parse_number(text);
  return port && *port >= 1 && *port <= 65535;
}

// Returns the position of the colon before the port, or the size of the text if it has no port.
std::size_t end_of_host(std::string_view authority) noexcept {
  const auto bracket = authority.starts_with('[') ? authority.rfind(']') : 0;
  const auto colon = authority.find(':', bracket == std::string_view::npos ? 0 : bracket);
  return colon == std::string_view::npos ? authority.size() : colon;
}

std::string_view first_of_list(std::string_view text) noexcept { return trimmed(text.substr(0, text.find(','))); }

// Returns the prefix if it is a plain path such as "/api/v1". Otherwise returns an empty string, because the prefix is copied into links
// without escaping.
std::string_view usable_prefix(std::string_view text) noexcept {
  while (!text.empty() && text.back() == '/') text.remove_suffix(1);
  if (text.empty() || text.front() != '/' || text.starts_with("//")) return {};
  return std::ranges::all_of(text, [](char c) { return is_unreserved(c) || c == '/'; }) ? text : std::string_view{};
}

// The parameters `for`, `proto` and `host` that one proxy has added to Forwarded. Quotes and the port of the address are removed.
struct forwarded_element {
  std::string_view for_address, proto, host;
};

// Removes the port and the brackets from an address such as "[2001:db8::1]:4711" or "192.0.2.1:80".
std::string_view address_of_node(std::string_view node) noexcept {
  if (node.starts_with('[')) return node.substr(1, std::min(node.find(']'), node.size()) - 1);
  return node.substr(0, node.find(':'));
}

forwarded_element parse_element(std::string_view text) {
  forwarded_element e;
  while (!text.empty()) {
    auto pair = take(text, ';');
    const auto name = take(pair, '=');
    const auto value = unquoted(trimmed(pair));
    if (equal_ignoring_case(name, "for")) e.for_address = address_of_node(value);
    if (equal_ignoring_case(name, "proto")) e.proto = value;
    if (equal_ignoring_case(name, "host")) e.host = value;
  }
  return e;
}

}  // namespace

std::optional<address_bytes> parse_address(std::string_view text) {
  const std::string zero_ended(text);
  address_bytes bytes{};
  if (inet_pton(AF_INET6, zero_ended.c_str(), bytes.data()) == 1) return bytes;
  std::array<std::uint8_t, 4> v4{};
  if (inet_pton(AF_INET, zero_ended.c_str(), v4.data()) != 1) return std::nullopt;
  bytes[10] = bytes[11] = 0xff;
  std::copy(v4.begin(), v4.end(), bytes.begin() + 12);
  return bytes;
}

bool is_ipv4(const address_bytes& address) noexcept {
  return prefix_of(address, 96) == address_bytes{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
}

address_bytes prefix_of(address_bytes address, int bits) noexcept {
  for (auto& byte : address) byte &= static_cast<std::uint8_t>(0xff00 >> std::clamp(std::exchange(bits, bits - 8), 0, 8));
  return address;
}

address_list::address_list(const std::vector<std::string>& entries) {
  for (const auto& entry : entries) {
    const auto slash = entry.find('/');
    const auto base = parse_address(std::string_view(entry).substr(0, slash));
    if (!base) throw std::invalid_argument("'" + entry + "' is not an address or a CIDR block");
    const bool v4 = entry.find(':') == std::string::npos;
    int bits = v4 ? 32 : 128;
    if (slash != std::string::npos) {
      const int most = bits;
      const auto end = entry.data() + entry.size();
      const auto parsed = std::from_chars(entry.data() + slash + 1, end, bits);
      if (parsed.ec != std::errc{} || parsed.ptr != end || bits < 0 || bits > most)
        throw std::invalid_argument("'" + entry + "' is not an address or a CIDR block");
    }
    blocks_.push_back({*base, v4 ? bits + 96 : bits});
  }
}

bool address_list::contains(std::string_view text) const {
  if (blocks_.empty()) return false;
  const auto address = parse_address(text);
  return address && std::ranges::any_of(blocks_, [&](const block& b) { return prefix_of(b.base, b.bits) == prefix_of(*address, b.bits); });
}

bool is_authority(std::string_view text) noexcept {
  if (text.empty() || text.size() > 261) return false;
  const auto host_end = end_of_host(text);
  const auto host = text.substr(0, host_end);
  if (host_end < text.size() && !is_port(text.substr(host_end + 1))) return false;
  if (host.starts_with('[')) {
    return host.size() > 3 && host.back() == ']' && std::all_of(host.begin() + 1, host.end() - 1, [](char c) {
             return (is_alnum(c) && (c <= '9' || (c | 0x20) <= 'f')) || c == ':' || c == '.';
           });
  }
  return !host.empty() && std::all_of(host.begin(), host.end(), [](char c) { return is_alnum(c) || c == '-' || c == '.' || c == '_'; });
}

std::string_view host_in(std::string_view authority) noexcept {
  const auto host = authority.substr(0, end_of_host(authority));
  return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

bool is_https(const request& r) noexcept {
  return r.over_tls || (r.trusted_peer && equal_ignoring_case(first_of_list(r.x_forwarded_proto), "https"));
}

std::string_view forwarded_prefix(const request& r) noexcept {
  return r.trusted_peer ? usable_prefix(first_of_list(r.x_forwarded_prefix)) : std::string_view{};
}

void read_forwarded(request& r, const address_list& trusted) {
  const bool has_others =
      !r.x_forwarded_for.empty() || !r.x_forwarded_proto.empty() || !r.x_forwarded_host.empty() || !r.x_forwarded_port.empty();
  if (r.forwarded.empty() || has_others) return;
  std::vector<forwarded_element> elements;
  for (std::string_view rest = r.forwarded; !rest.empty();)
    if (const auto element = take(rest, ','); !element.empty()) elements.push_back(parse_element(element));
  // Never leave the field empty: it must show that the request was forwarded, even if the client is unknown.
  r.x_forwarded_for = "unknown";
  for (auto at = elements.rbegin(); at != elements.rend(); ++at) {  // from the right: the client may have forged earlier elements
    r.x_forwarded_proto = at->proto;
    r.x_forwarded_host = at->host;
    if (!parse_address(at->for_address)) break;
    r.x_forwarded_for = at->for_address;
    if (!trusted.contains(at->for_address)) break;
  }
}

std::string base_url(const request& r, std::string_view own_prefix) {
  if (!r.base.empty()) return r.base + std::string(own_prefix);
  const std::string_view scheme = is_https(r) ? "https" : "http";
  std::string_view authority = is_authority(r.host) ? std::string_view(r.host) : std::string_view(r.local_authority);
  std::string_view port;
  if (r.trusted_peer) {
    if (const auto host = first_of_list(r.x_forwarded_host); is_authority(host)) authority = host;
    if (const auto p = first_of_list(r.x_forwarded_port); is_port(p)) port = p;
  }
  std::string url;
  url.reserve(96);
  url.append(scheme).append("://");
  if (port.empty()) {
    url.append(authority);
  } else {
    url.append(authority.substr(0, end_of_host(authority)));
    if (port != (scheme == "https" ? "443" : "80")) url.append(":").append(port);
  }
  return url.append(forwarded_prefix(r)).append(own_prefix);
}

server_address address_of(const request& r) {
  auto url = parse_url(base_url(r, {})).value_or(url_parts{is_https(r) ? "https" : "http"});
  return {std::move(url.scheme), std::move(url.host), url.port};
}

std::string_view client_address(const request& r, const address_list& trusted) {
  if (!r.trusted_peer) return r.remote_address;
  std::string_view rest = r.x_forwarded_for;
  std::string_view client = r.remote_address;
  while (!rest.empty()) {  // read from the right, because the client may have forged earlier entries
    const auto comma = rest.rfind(',');
    auto entry = trimmed(comma == std::string_view::npos ? rest : rest.substr(comma + 1));
    if (entry.empty() && comma != std::string_view::npos) {
      rest = rest.substr(0, comma);
      continue;
    }
    if (!parse_address(entry) && !parse_address(entry = address_of_node(entry))) break;  // Azure's gateway adds the port
    client = entry;
    if (comma == std::string_view::npos || !trusted.contains(entry)) break;
    rest = rest.substr(0, comma);
  }
  return client;
}

bool was_forwarded(const request& r) noexcept {
  return !r.forwarded.empty() || !r.x_forwarded_for.empty() || !r.x_forwarded_host.empty() || !r.x_forwarded_proto.empty() ||
         !r.x_forwarded_port.empty() || !r.x_forwarded_prefix.empty() || !r.x_real_ip.empty() || !r.via.empty();
}

std::string anonymized(std::string_view address) {
  const auto bytes = parse_address(address);
  if (!bytes) return {};
  if (address.find(':') == std::string_view::npos) return std::string(address.substr(0, address.rfind('.'))) + ".0";
  std::array<char, INET6_ADDRSTRLEN> text{};
  return inet_ntop(AF_INET6, prefix_of(*bytes, is_ipv4(*bytes) ? 120 : 48).data(), text.data(), text.size());
}

}  // namespace crema::http
