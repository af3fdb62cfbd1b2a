// How long the feed pauses between two counts of new events. Each answer costs the node and its reader some time, however few events it
// has. So the pause is longer while orders need the cores.
//
// Pure: times are passed in.
#pragma once

#include <algorithm>
#include <cstdint>

#include "http/feed/settings.hpp"

namespace crema::feed {

class pace {
 public:
  /// The settings outlive it.
  pace(const feed_settings& settings, std::int64_t cores) : settings_(settings), cores_(cores) {}

  /// `used_ms`: the processor time of the whole process so far. What it has used since the last call decides until the next one.
  void note(std::int64_t now_ms, std::int64_t used_ms) noexcept {
    is_busy_ = 2 * (used_ms - used_ms_) > cores_ * (now_ms - noted_ms_);
    noted_ms_ = now_ms;
    used_ms_ = used_ms;
  }
  /// `is_urgent`: a request cannot go on before the next count, whether that finds events for it or not.
  std::int64_t pause_ms(bool is_urgent) const noexcept {
    return std::max(settings_.linger_ms, is_busy_ && !is_urgent ? settings_.busy_linger_ms : 0);
  }

 private:
  const feed_settings& settings_;
  const std::int64_t cores_;
  std::int64_t noted_ms_ = 0, used_ms_ = 0;
  bool is_busy_ = false;
};

}  // namespace crema::feed
