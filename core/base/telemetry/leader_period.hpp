#pragma once

#include <cstdint>
#include <limits>

namespace crema::telemetry {

/// A period in which a process ran the actors of a shard. Only that process has their spans.
struct leader_period {
  std::uint16_t shard = 0;
  std::uint64_t first_sequence = 0;                                        ///< of the shard's journal
  std::uint64_t end_sequence = std::numeric_limits<std::uint64_t>::max();  ///< the highest number while it lasts, like `ended_us`
  std::int64_t began_us = 0;                                               ///< wall clock
  std::int64_t ended_us = std::numeric_limits<std::int64_t>::max();
};

}  // namespace crema::telemetry
