#pragma once

#include <functional>

#include <crema/placement.hpp>
#include "core/queries/stored.hpp"

namespace crema::cluster {

struct event_sources {
  /// A page of one shard, with the offsets of the whole system. Its `next` is the first one that may still get an event there.
  std::function<event_page(shard_id, const event_query&)> read;
  std::function<bool(shard_id)> is_remote;
  shard_mask missing{};  ///< are not read, and hold no other shard back. At least one is left
};

/// One page of the shards' events, in the order of their offsets. What was read beyond it stays in its `trail`, so a reader that catches up
/// reads each event once. It reads each shard once at most.
event_page merged_events(const event_query& query, shard_range shards, const event_sources& sources);

}  // namespace crema::cluster
