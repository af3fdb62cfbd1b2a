#include "modules/payments/testing/providers/provider_api.hpp"

#include <algorithm>

namespace crema::sim {

http_response response_with_json(unsigned status, const nlohmann::json& body) {
  return {status, {{"Content-Type", "application/json"}}, body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)};
}

std::optional<std::string> match_route(const http_request& r, std::string_view pattern) {
  const auto route = r.method + " " + r.target.substr(0, r.target.find('?'));
  const auto star = pattern.find('*');
  if (star == std::string_view::npos) return route == pattern ? std::optional<std::string>("") : std::nullopt;
  if (route.size() < pattern.size() || !route.starts_with(pattern.substr(0, star)) || !route.ends_with(pattern.substr(star + 1)))
    return std::nullopt;
  const auto segment = route.substr(star, route.size() - pattern.size() + 1);
  return segment.find('/') == std::string::npos ? std::optional(segment) : std::nullopt;
}

bool is_web_address(std::string_view text) { return text.starts_with("http://") || text.starts_with("https://"); }

bool has_length_up_to(std::string_view text, std::ptrdiff_t characters_max) {
  return !text.empty() && std::ranges::count_if(text, [](char byte) { return (byte & 0xC0) != 0x80; }) <= characters_max;
}

}  // namespace crema::sim
