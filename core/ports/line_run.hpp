// What the node that has received a batch of lines exchanges with the shards (ADR 166).
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <crema/result.hpp>

namespace crema {

struct numbered_line {
  std::uint64_t number = 0;
  std::string text;
};

/// Lines that one shard executes, by default one after the other. After a rejection, no further line begins.
struct line_run {
  /// A shard begins no further line of a run after this time, so that the sender can tell a long run from a lost one.
  static constexpr std::chrono::milliseconds time_max{1000};

  std::uint64_t import_id = 0;
  std::vector<numbered_line> lines;              ///< not empty
  std::chrono::milliseconds line_time_limit{0};  ///< for each line
  /// Whether the lines are independent, and go to different aggregates. Their checks in other shards can then share messages.
  bool is_concurrent = false;
};

/// The first `imported + skipped` lines of a run are durable. If a line follows and is not rejected, the run has reached its time limit.
struct run_outcome {
  std::uint64_t imported = 0, skipped = 0;
  std::optional<rejection> rejected = {};
};
using run_handler = std::function<void(run_outcome)>;

struct line_range {
  std::uint64_t import_id = 0, first = 0, last = 0;
};

/// What a shard knows of a line that it has imported.
struct line_checksum {
  std::uint64_t number = 0;
  std::uint64_t checksum = 0;  ///< see checksum_of_line()
};
using checksums_handler = std::function<void(result<std::vector<line_checksum>>)>;

}  // namespace crema
