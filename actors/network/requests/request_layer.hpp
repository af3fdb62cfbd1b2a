// The request layer: the one way to send a request to another shard or node (ADR 163). Start here.
//
//   request_endpoint ──▶ shard_route ──▶ shard_link ── peer connection ──▶ shard_route ──▶ the handler of a request_endpoint
//                             └─────────── in the same process, without encoding ──────────▶
//
// Only this layer tracks the leaders of shards, holds requests while a shard has no leader, resends requests, drops duplicates, applies
// deadlines, and knows which component waits for which shard. A component declares typed messages (message_kind.hpp), and sends and handles
// them through a request_endpoint. The host of each shard drives that shard's route, by reporting leader changes and calling tick().
//
// Thread-safe. The layer has no thread, socket or clock of its own, so tests can run it in virtual time.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "actors/network/requests/shard_route.hpp"

namespace crema::actors {

class request_layer {
 public:
  struct parts {
    std::string node;  ///< the name of this node; must not be empty
    shard_id shards = 1;
    const clock& time;
    /// Must differ for each start of each node, so that a reply to an earlier process never matches a new request.
    std::uint64_t seed = 0;
    /// For tests: if true, messages within this node are also encoded and sent through the shard_link.
    bool loops_back = false;
  };

  explicit request_layer(const parts& p) : node_(p.node) {
    random_source random(p.seed);
    for (shard_id shard = 0; shard < p.shards; ++shard) routes_.emplace_back(shard, p.node, p.time, random.next() | 1U, p.loops_back);
  }

  const std::string& node() const noexcept { return node_; }
  shard_id shards() const noexcept { return static_cast<shard_id>(routes_.size()); }
  /// Returns the route to a shard. Throws std::out_of_range if there is no such shard.
  shard_route& route(shard_id to) { return routes_.at(to); }

 private:
  const std::string node_;
  std::deque<shard_route> routes_;
};

}  // namespace crema::actors
