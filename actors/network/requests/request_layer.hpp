// The request layer: the one way to send a request to another shard or node (docs/adr/0163). Start here.
//
//   request_endpoint ──▶ shard_route ──▶ shard_link ── peer connection ──▶ shard_route ──▶ the handler of a request_endpoint
//                             └─────────── in the same process, without encoding ──────────▶
//
// It alone tracks leaders, holds requests while there is none, resends them, drops duplicates, applies deadlines, and knows who waits for
// whom. Its users declare typed messages (message_kind.hpp), and send and handle them through a request_endpoint. Each shard's host
// drives that shard's route.
//
// Thread-safe. It has no thread, socket or clock of its own, so tests run it in virtual time.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "actors/network/requests/shard_route.hpp"

namespace crema::actors {

class request_layer {
 public:
  struct parts {
    std::string node;  ///< this one's name; not empty
    shard_id shards = 1;
    const clock& time;
    std::uint64_t seed = 0;   ///< must differ for each start of each node, so that no reply to an earlier run matches
    bool loops_back = false;  ///< for tests: messages within this node are encoded and pass the link, too
  };

  explicit request_layer(const parts& p) : node_(p.node) {
    random_source random(p.seed);
    for (shard_id shard = 0; shard < p.shards; ++shard) routes_.emplace_back(shard, p.node, p.time, random.next() | 1U, p.loops_back);
  }

  const std::string& node() const noexcept { return node_; }
  shard_id shards() const noexcept { return static_cast<shard_id>(routes_.size()); }
  /// Throws std::out_of_range.
  shard_route& route(shard_id to) { return routes_.at(to); }

 private:
  const std::string node_;
  std::deque<shard_route> routes_;
};

}  // namespace crema::actors
