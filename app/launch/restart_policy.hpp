// Decides when one process starts again. Pure.
#pragma once

#include <chrono>
#include <cstdint>

#include "app/launch/process_end.hpp"
#include "core/base/process/backoff.hpp"

namespace crema::launch {

class restart_policy {
 public:
  static constexpr std::chrono::seconds delay_min{1}, delay_max{30};
  static constexpr std::chrono::seconds stable_after{60};  ///< a run this long resets the backoff

  /// A clean stop is a redeployment, and is not delayed. A process that exits as soon as it starts gets the backoff, too.
  std::chrono::milliseconds delay_after(process_end end, std::chrono::milliseconds uptime) {
    const bool is_planned = end.is_clean() && uptime >= delay_min;
    if (is_planned || uptime >= stable_after) failures_ = 0;
    return is_planned ? std::chrono::milliseconds(0) : process::backoff(++failures_, delay_min, delay_max, 0);
  }

 private:
  std::uint32_t failures_ = 0;
};

}  // namespace crema::launch
