// Implements query_port::await_view() for a system with several shards. No function blocks.
//
// An acknowledged change may still be an intent in one of the view's source shards. So the read first waits until those shards have
// recorded their committed steps. It then waits until the view has passed the ends of their journals.
#pragma once

#include <functional>
#include <vector>

#include "cluster/facade/shard_reader.hpp"
#include "cluster/facade/view_requests.hpp"

namespace crema::cluster {

/// Everything that this refers to must stay valid until the shards have stopped.
struct view_ports {
  system_facade& facade;
  const std::vector<shard_reader*>& readers;  ///< by shard, as are the next ones
  const std::vector<const view_requests*>& views;
  /// Calls await_linearizable() on the shards, and reports those for which it has failed, with the reason.
  std::function<void(shard_mask wanted, std::function<void(shard_mask failed, std::optional<rejection>)>)> await_shards;
};

struct view_read {
  query_scope reads;
  shard_mask shards;  ///< the available shards that store the rows which are read
  shard_mask missing;
  bool accepts_older_data = false;
};

void await_current_view(view_ports ports, view_read read, std::function<void(result<shard_mask>)> go);

}  // namespace crema::cluster
