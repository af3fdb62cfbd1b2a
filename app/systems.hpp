// The systems of the program `crema`. The first is the default.
#pragma once

#include <vector>

#include <crema/serve.hpp>
#include "behaviors/breakfast/breakfast.hpp"
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/hotel/hotel.hpp"
#include "behaviors/preorder/preorder.hpp"
#include "behaviors/rewards/rewards.hpp"

namespace crema {

inline std::vector<declare_system> shipped_systems() {
  return {cafeteria::cafeteria, breakfast::breakfast, hotel::hotel, preorder::preorder, rewards::rewards};
}

}  // namespace crema
