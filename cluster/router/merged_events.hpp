#pragma once

#include <functional>

#include <crema/placement.hpp>
#include "core/queries/stored.hpp"

namespace crema::cluster {

/// The callbacks through which merged_events() reads the shards. shard_router provides them.
struct event_sources {
  /// Reads a page of one shard's events, with system-wide offsets. The page's `next` is the lowest offset at which that shard may still
  /// have an event that is not in the page.
  std::function<event_page(shard_id, const event_query&)> read;
  /// Whether the shard is read over the network. merged_events() reads further ahead in such a shard.
  std::function<bool(shard_id)> is_remote;
  /// The shards to leave out. They are not read, and do not delay the events of other shards. At least one shard must remain.
  shard_mask missing{};
};

/// Returns one page of the events of several shards, in the order of their offsets. Each call reads each shard at most once.
///
/// Events that were read from a shard but did not fit into the page are cached in the page's field `trail`. Pass that field to the next
/// call, so that these events are not read again.
event_page merged_events(const event_query& query, shard_range shards, const event_sources& sources);

}  // namespace crema::cluster
