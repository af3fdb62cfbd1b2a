// Localized text for customers and staff. Pure.
#pragma once

#include <string>
#include <utility>

#include <crema/money.hpp>
#include <crema/result.hpp>
#include "fields.hpp"

namespace cafe {

struct wording {
  spoken language{};

  std::string operator()(std::string english, std::string korean) const { return std::move(language == spoken::ko ? korean : english); }
  /// "4,500 KRW", "4,500원", "-12.50 EUR".
  std::string operator()(const money& m) const {
    auto text = to_text(m);
    const std::size_t first = m.amount < 0 ? 1 : 0;
    for (auto at = text.find_first_of(". "); at > first + 3;) text.insert(at -= 3, 1, ',');
    return language == spoken::ko && m.currency == "KRW" ? text.substr(0, text.find(' ')) + "원" : text;
  }

  rejection invalid(std::string field, std::string english, std::string korean) const {
    return rejection::invalid(std::move(field), (*this)(std::move(english), std::move(korean)));
  }
  rejection conflict(std::string field, std::string english, std::string korean) const {
    return {rejection_kind::conflict, (*this)(std::move(english), std::move(korean)), std::move(field)};
  }
};

}  // namespace cafe
