// What a reader asks of one shard's part of a view before it reads that view.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <crema/result.hpp>

namespace crema {

struct view_goal {
  std::uint16_t view = 0;  ///< the view's index
  /// The view must have applied the records before these sequences: one sequence for each shard if the view spans shards, and otherwise one
  /// for its own shard. If empty, the goal is the present end of its own shard's journal.
  std::vector<std::uint64_t> ends{};
  /// Whether the reader accepts that records wait for their causes. It does if a shard that may have these causes is down.
  bool accepts_lacking_causes = false;
};

enum class view_freshness : std::uint8_t { current, lacks_causes };  // FROZEN: sent between nodes

/// Called at most once, on any thread. Must not block.
using freshness_handler = std::function<void(result<view_freshness>)>;

}  // namespace crema
