#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>

#include "cluster/environment.hpp"

namespace crema::cluster {

/// Waits for a consistent cut across shards: until each shard has reached the initial offset of the furthest one. Every message received
/// before that offset was also sent before it. Pure.
class backup_cut {
 public:
  enum class state : std::uint8_t { waiting, reached, timed_out };
  static constexpr std::chrono::seconds time_limit{10};

  explicit backup_cut(instant now) : deadline_(now + time_limit) {}

  /// `next_offsets`: by shard, read after the backup was asked for.
  state step(std::span<const std::uint64_t> next_offsets, instant now) {
    if (!offset_) offset_ = std::ranges::max(next_offsets);
    if (std::ranges::min(next_offsets) >= *offset_) return state::reached;
    return now < deadline_ ? state::waiting : state::timed_out;
  }

 private:
  instant deadline_;
  std::optional<std::uint64_t> offset_;
};

}  // namespace crema::cluster
