// Decides how long the launcher waits before it restarts a node's process. It does no I/O.
#pragma once

#include <chrono>
#include <cstdint>

#include "app/launch/process_end.hpp"
#include "core/base/process/backoff.hpp"

namespace crema::launch {

class restart_policy {
 public:
  static constexpr std::chrono::seconds delay_min{1}, delay_max{30};
  static constexpr std::chrono::seconds stable_after{60};  ///< a process that ran this long resets the backoff

  /// Returns the delay before the next start. A clean stop is treated as a redeployment, and has no delay. A failure gets an exponential
  /// backoff, and so does a process that exits cleanly right after its start.
  std::chrono::milliseconds delay_after(process_end end, std::chrono::milliseconds uptime) {
    const bool is_planned = end.is_clean() && uptime >= delay_min;
    if (is_planned || uptime >= stable_after) failures_ = 0;
    return is_planned ? std::chrono::milliseconds(0) : process::backoff(++failures_, delay_min, delay_max, 0);
  }

 private:
  std::uint32_t failures_ = 0;
};

}  // namespace crema::launch
