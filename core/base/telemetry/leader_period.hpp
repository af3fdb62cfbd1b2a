#pragma once

#include <cstdint>
#include <limits>

namespace crema::telemetry {

/// A period in which one process was a shard's leader. The tracing spans that the shard's actors recorded in this period exist only in that
/// process.
struct leader_period {
  std::uint16_t shard = 0;
  /// The sequence in the shard's journal at which the period began.
  std::uint64_t first_sequence = 0;
  /// The sequence in the shard's journal at which the period ended. While the period lasts, `end_sequence` and `ended_us` have the maximum
  /// value of their type.
  std::uint64_t end_sequence = std::numeric_limits<std::uint64_t>::max();
  std::int64_t began_us = 0;  ///< wall clock
  std::int64_t ended_us = std::numeric_limits<std::int64_t>::max();
};

}  // namespace crema::telemetry
