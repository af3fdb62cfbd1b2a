// A clock that only the test advances.
#pragma once

#include <cstdint>

#include "actors/execution/clock.hpp"

namespace crema {

class hand_clock final : public actors::clock {
 public:
  timestamp wall() const noexcept override { return {ms}; }
  std::int64_t steady_us() const noexcept override { return ms * 1000; }
  std::int64_t ms = 1;
};

}  // namespace crema
