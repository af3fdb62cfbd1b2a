// An integer may be written as 18.00, but an amount of money may not. Its writer would mean 18 euros, and it would be read as 18 cents.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <crema/result.hpp>

namespace crema {

inline std::optional<rejection> reject_major_units(const std::string& name, std::string_view amount) {
  if (amount.find('.') == std::string_view::npos) return std::nullopt;
  return rejection{rejection_kind::malformed,
                   "Field '" + name + "' must be a whole number of minor units, without a decimal point: 1250 is 12.50 EUR.", name};
}

}  // namespace crema
