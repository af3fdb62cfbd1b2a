// Localized text for customers and staff. Pure.
#pragma once

#include <string>
#include <utility>

#include <crema/money.hpp>
#include <crema/result.hpp>
#include "fields.hpp"

namespace crema::cafeteria {

struct wording {
  spoken language{};
  std::string currency{};

  std::string operator()(std::string english, std::string korean) const { return std::move(language == spoken::ko ? korean : english); }
  /// "4,500 KRW", "4,500원", "-12.50 EUR".
  std::string operator()(std::int64_t minor_units) const {
    auto text = currency.empty() ? std::to_string(minor_units) : to_text(money{minor_units, currency});
    const std::size_t first = minor_units < 0 ? 1 : 0;
    for (auto at = std::min(text.find_first_of(". "), text.size()); at > first + 3;) text.insert(at -= 3, 1, ',');
    return language == spoken::ko && currency == "KRW" ? text.substr(0, text.find(' ')) + "원" : text;
  }

  rejection invalid(std::string field, std::string english, std::string korean) const {
    return rejection::invalid(std::move(field), (*this)(std::move(english), std::move(korean)));
  }
  rejection conflict(std::string field, std::string english, std::string korean) const {
    return {rejection_kind::conflict, (*this)(std::move(english), std::move(korean)), std::move(field)};
  }
};

}  // namespace crema::cafeteria
