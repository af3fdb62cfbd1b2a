#include "behaviors/cafeteria/shop.hpp"

#include <algorithm>
#include <chrono>

#include "behaviors/core/json.hpp"

namespace crema::cafeteria {

timestamp time_in_shop(const given& g) {
  for (const auto& r : g.all<shop>())
    if (const auto& zone = r.state.as<shop>()->time_zone) return g.local_in(*zone);
  return g.local;
}

day_of_month nearest_day(const yyyymm& month, timestamp t) {
  const auto number = std::stoi(month.yyyymm);
  const auto last = (std::chrono::year(number / 100) / (number % 100) / std::chrono::last).day();
  return {std::clamp(day_of(t).yyyymmdd - number * 100, 1, static_cast<int>(static_cast<unsigned>(last)))};
}

}  // namespace crema::cafeteria
