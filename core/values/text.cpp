#include <algorithm>
#include <crema/text.hpp>

#include "core/base/text/text.hpp"

namespace crema {

bool is_email_address(std::string_view text) noexcept {
  const auto is_dotted = [](std::string_view part, std::string_view signs) {
    const auto is_allowed = [&](char c) { return (is_unreserved(c) && c != '~' && c != '_') || signs.find(c) != std::string_view::npos; };
    return !part.empty() && part.front() != '.' && part.back() != '.' && part.find("..") == std::string_view::npos &&
           std::all_of(part.begin(), part.end(), is_allowed);
  };
  const auto at = text.find('@');
  return at != std::string_view::npos && is_dotted(text.substr(0, at), "_+'=") && is_dotted(text.substr(at + 1), "");
}

std::string in_quotes(std::string_view text) {
  if (text.size() <= in_quotes_bytes_max) return "'" + visible(text) + "'";
  auto cut = in_quotes_bytes_max;
  while (cut > 0 && (static_cast<unsigned char>(text[cut]) & 0xC0U) == 0x80U) --cut;  // do not cut inside a character
  return "'" + visible(text.substr(0, cut)) + "…'";
}

std::string_view nearest(std::string_view name, const std::vector<std::string_view>& known) {
  if (name.empty() || name.size() > nearest_length_max) return {};
  std::string_view best;
  // If more than a third of the letters differ, it is not a typo.
  std::size_t best_distance = std::max<std::size_t>(1, name.size() / 3) + 1;
  for (const auto candidate : known) {
    if (candidate.empty() || candidate.size() > nearest_length_max) continue;
    const auto distance = edit_distance(name, candidate);
    if (distance < best_distance && distance < candidate.size()) {
      best = candidate;
      best_distance = distance;
    }
  }
  return best;
}

}  // namespace crema
