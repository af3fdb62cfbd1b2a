#include <crema/external/http_message.hpp>

#include <algorithm>

#include "core/base/text/text.hpp"

namespace crema {

namespace {

std::optional<std::string_view> find_header(const std::vector<http_header>& all, std::string_view name) noexcept {
  for (const auto& h : all)
    if (std::ranges::equal(h.name, name, {}, ascii_lower, ascii_lower)) return h.value;
  return std::nullopt;
}

std::string form_decoded(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return percent_decoded(spaced);
}

}  // namespace

std::optional<std::string_view> http_request::header(std::string_view name) const noexcept { return find_header(headers, name); }
std::optional<std::string_view> http_response::header(std::string_view name) const noexcept { return find_header(headers, name); }

std::optional<std::string> http_request::query(std::string_view name) const {
  for (auto at = target.find('?'); at != std::string::npos;) {
    const auto end = target.find('&', at + 1);
    const auto pair = std::string_view(target).substr(at + 1, end == std::string::npos ? end : end - at - 1);
    const auto equals = std::min(pair.find('='), pair.size());
    if (form_decoded(pair.substr(0, equals)) == name) return form_decoded(pair.substr(std::min(equals + 1, pair.size())));
    at = end;
  }
  return std::nullopt;
}

std::string percent_encoded(std::string_view text) {
  return percent_encoded(text, [](unsigned char c) { return is_unreserved(c); });
}

std::string form_encoded(const std::vector<std::pair<std::string, std::string>>& fields) {
  std::string out;
  for (const auto& [name, text] : fields)
    out.append(out.empty() ? "" : "&").append(percent_encoded(name)).append("=").append(percent_encoded(text));
  return out;
}

}  // namespace crema
