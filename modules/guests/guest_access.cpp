#include "modules/guests/guest_access.hpp"

#include <limits>

#include <crema/guests.hpp>
#include "http/handlers/handlers.hpp"
#include "http/identity/digest.hpp"

namespace crema::guests {

namespace {

// Returns the value of the header, or "" if the header is missing or repeated.
std::string_view single_value(const http::request& r, std::string_view name) {
  const auto has_name = [name](const http_header& h) { return http::equal_ignoring_case(h.name, name); };
  if (std::ranges::count_if(r.all_headers, has_name) != 1) return {};
  return std::ranges::find_if(r.all_headers, has_name)->value;
}

std::int64_t number_of(const http::client_id& address) {
  std::uint64_t number = 0, room = guest_network::count;
  for (std::size_t level = 1; const auto shift : guest_network::shifts) {
    number |= (address.groups[level++] % (room >> shift)) << shift;
    room = std::uint64_t{1} << shift;
  }
  return static_cast<std::int64_t>(number);
}

}  // namespace

std::optional<http::problem> guest_access::identify(http::call& c) const {
  const auto key = single_value(c.r, header());
  if (key.size() < 32 || key.size() > 128 || key.find_first_not_of("0123456789abcdefABCDEF") != std::string_view::npos)
    return http::bad_parameter(header(), "32 to 128 random hexadecimal digits are expected.");
  const nlohmann::json claims{{guest_digest::field_name, identity::digest_of(key)}};
  c.requester = std::make_shared<const identity::principal>(
      identity::principal{{}, {anonymous_role}, claims, std::numeric_limits<std::int64_t>::max(), principal(principal_kind::guest)});
  return std::nullopt;
}

void guest_access::describe(nlohmann::json& document) const {
  if (auto& schemes = document["components"]["securitySchemes"]; schemes.contains(anonymous_role))
    schemes[anonymous_role]["description"] = "32 to 128 random hexadecimal digits that a guest chooses.";
}

void guest_access::complete_command(const http::site& s, const http::call& c, value& command) const {
  if (!s.is_anonymous(c.r)) return;
  const auto& digest = c.requester->claims.at(std::string(guest_digest::field_name)).get_ref<const std::string&>();
  http::fill_hidden(command, guest_digest::field_name, std::string_view(digest));
  http::fill_hidden(command, guest_network::field_name, number_of(c.r.network) + (c.r.is_on_site ? guest_network::on_site : 0));
}

}  // namespace crema::guests
