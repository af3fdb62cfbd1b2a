// The phones that can be reserved. A customer's reservation takes the product's name and price from this list. pages/reserve.tsx has a copy
// of the list.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace crema::preorder {

struct phone {
  std::int64_t id = 0;
  std::string_view name;
  std::int64_t price = 0;
};

inline constexpr std::array phones{phone{1, "Crema One", 790'000}, phone{2, "Crema One Plus", 1'090'000},
                                   phone{3, "Crema Fold", 1'890'000}};

}  // namespace crema::preorder
