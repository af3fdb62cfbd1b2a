// Reads the events of several shards as one stream. Thread-safe.
//
// An event's offset encodes its shard: `sequence · shards + shard`. An event is published only when no other shard can still record an
// event with a lower offset (watermark_advancer.hpp), so subscribers see strictly increasing offsets. A partial stream is the exception: it
// does not wait for a shard that has no leader, so its offsets increase only within each shard.
#pragma once

#include <cstdint>

#include "cluster/router/routed_shards.hpp"

namespace crema::cluster {

class routed_events {
 public:
  explicit routed_events(const routed_shards& all) : all_(all) {}

  event_page events(const event_query& query) const;
  std::uint64_t furthest_end(shard_range of) const;
  event_position stream_end(const event_query& of) const;

 private:
  shard_range source_shards_of(const event_query& query) const;
  std::uint64_t watermark(shard_id of) const;
  event_page events_of(shard_id shard, event_query query) const;

  const routed_shards& all_;
};

}  // namespace crema::cluster
