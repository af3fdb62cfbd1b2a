#include "core/queries/operators.hpp"

#include <algorithm>
#include <string>

#include "core/base/text/case_folding.hpp"

namespace crema {

namespace {

constexpr bool is_in_order_of_enum() {
  for (std::size_t at = 0; at < filter_operators.size(); ++at)
    if (static_cast<std::size_t>(filter_operators.at(at).is) != at) return false;
  return true;
}
static_assert(is_in_order_of_enum());

bool has_fragment(const scalar& own, const scalar& folded_fragment, bool is_at_start) {
  const auto* const text = std::get_if<std::string_view>(&own);
  const auto* const fragment = std::get_if<std::string_view>(&folded_fragment);
  if (text == nullptr || fragment == nullptr) return false;
  // Most texts are ASCII, which is folded without an allocation.
  if (std::ranges::any_of(*text, [](unsigned char c) { return c >= 0x80; })) {
    const auto whole = case_folded(*text);
    return is_at_start ? whole.starts_with(*fragment) : whole.find(*fragment) != std::string::npos;
  }
  const auto searched = is_at_start ? text->substr(0, fragment->size()) : *text;
  const auto is_same_letter = [](char c, char lower) { return (c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c) == lower; };
  return fragment->empty() ||
         std::search(searched.begin(), searched.end(), fragment->begin(), fragment->end(), is_same_letter) != searched.end();
}

}  // namespace

bool compares(const scalar& own, comparison is, const scalar& operand) {
  const bool is_present = !std::holds_alternative<std::monostate>(own);
  switch (is) {
    case comparison::equal:
    case comparison::one_of: return own == operand;
    case comparison::greater: return is_present && operand < own;
    case comparison::at_least: return is_present && !(own < operand);
    case comparison::less: return is_present && own < operand;
    case comparison::at_most: return is_present && !(operand < own);
    case comparison::not_equal: return is_present && own != operand;
    case comparison::is_null: return operand == scalar(!is_present);
    case comparison::starts_with: return has_fragment(own, operand, true);
    case comparison::contains: return has_fragment(own, operand, false);
  }
  return false;
}

}  // namespace crema
