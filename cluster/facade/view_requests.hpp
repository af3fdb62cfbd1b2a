// Waits until one shard's part of a view is current. If this node's replica has the rows already, no other node is asked. Otherwise the
// shard's leader makes its projector write at once (actors/background/view_waiters.hpp). It also serves such requests of other nodes.
//
// Thread-safe. No method blocks.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "actors/network/requests/request_endpoint.hpp"
#include "actors/stored_queries.hpp"
#include "core/ports/system_facade.hpp"

namespace crema::cluster {

class view_requests {
 public:
  /// Everything that this refers to must outlive the object.
  struct parts {
    shard_facade& facade;
    const actors::stored_queries& queries;
    actors::request_layer& layer;
    shard_position place;
    std::chrono::milliseconds time_limit;
    /// Returns the shard's actors, or null if they do not run on this node.
    std::function<std::shared_ptr<shard_facade>()> leader;
  };
  explicit view_requests(parts p);

  /// Call it after await_linearizable() has succeeded for this shard. Afterwards, the facade's queries see the rows.
  void await(view_goal goal, const freshness_handler& done) const;

 private:
  const parts parts_;
  actors::request_endpoint endpoint_;
};

}  // namespace crema::cluster
