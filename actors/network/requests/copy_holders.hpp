// The nodes whose processes may answer lookups from a copy of this shard's reference data, as far as one leader of this shard can know
// them. request_endpoint::has_ended() uses them, and gives the reasons. Thread-safe.
#pragma once

#include <map>
#include <set>
#include <string>

#include "actors/network/requests/message_kind.hpp"
#include "core/base/process/mutex.hpp"

#include <crema/placement.hpp>

namespace crema::actors {

/// Whether a leader may begin to answer lookups because of the response to this kind of request. Such a response must be sent only after
/// the responder has confirmed its leadership.
constexpr bool grants_lookups(message_kind kind) noexcept { return kind == message_kind::exchange_references; }

class copy_holders {
 public:
  /// Call this before a request or a response for which grants_lookups() is true is passed on. `node` has sent it as the leader of `shard`.
  void add(shard_id shard, const std::string& node, bool is_response) {
    const lock_guard lock(mutex_);
    nodes_[shard].insert(node);
    if (is_response) responders_.insert(shard);
  }

  /// Returns the nodes that have sent such a message for `shard`. Returns no nodes until `shard` has responded, because the list may be
  /// incomplete until then.
  std::set<std::string> of(shard_id shard) const {
    const lock_guard lock(mutex_);
    return responders_.contains(shard) ? nodes_.at(shard) : std::set<std::string>();
  }

 private:
  mutable mutex mutex_;
  std::map<shard_id, std::set<std::string>> nodes_ GUARDED_BY(mutex_);
  std::set<shard_id> responders_ GUARDED_BY(mutex_);
};

}  // namespace crema::actors
