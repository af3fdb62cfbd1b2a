#include "cluster/host/members/node_departure.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/process/assertion.hpp"

namespace crema::cluster {

void node_departure::begin(std::function<void()> done) {
  assert_that(!has_begun(), "a node stops once");
  on_left_ = std::move(done);
  stopping_since_ = shard_.now;
}

// A node that cluster.join does not list leaves the cluster, because an autoscaler may never start it again. If it stayed a voter, the
// remaining nodes might not form a majority.
bool node_departure::is_leaving_cluster() const {
  return on_left_ && shard_.settings.leaves_on_stop && std::ranges::count(shard_.settings.join, shard_.peers.own_address()) == 0;
}

bool node_departure::has_left_cluster() const {
  const auto& metadata = shard_.replica.leader_metadata();
  return !is_member(metadata && metadata->applied >= shard_.replica->applied() ? metadata->configuration : shard_.replica->configuration(),
                    shard_.replica->id());
}

// If this node is still the leader, this function tries another transfer. The node may have been elected since it began to stop, or its
// first transfer may have failed.
bool node_departure::advance(bool knows_cluster) {
  assert_that(!shard_.status().lead.is_here, "a node that stops starts no actors");
  if (transfers_.is_under_way()) return false;
  // The longest time that a stopping node waits to be removed from the shard. After that, it stops while still a member, as if it had
  // crashed.
  constexpr std::chrono::seconds removed_within{10};
  const bool may_wait = is_leaving_cluster() && shard_.now - stopping_since_ < removed_within;
  const bool awaits_removal = may_wait && !has_left_cluster();
  // The request to leave can be lost, so the node keeps repeating it until the leader has erased the node from the member list.
  const auto& metadata = shard_.replica.leader_metadata();
  const bool is_listed = shard_.replica.has_fresh_metadata(shard_.now) && metadata && metadata->nodes.contains(shard_.settings.node);
  if (shard_.raft().current_role == role::leader) {
    if (!std::exchange(has_retried_leaving_, true) || (awaits_removal && !ranking_.candidates().empty())) {
      transfers_.begin(ranking_.candidates());
      return true;
    }
  } else if (awaits_removal || (may_wait && is_listed)) {
    return false;
  }
  if (is_leaving_cluster() && knows_cluster && !std::exchange(has_announced_departure_, true))
    announcer_.announce(true);  // so that the leader also erases this node from the member list
  if (announce_stop()) std::exchange(on_left_, [] {})();
  return false;
}

// Sends the shutdown notices if this node still leads, and returns true once the node may stop. It waits for the acknowledgements, because
// the transport drops unsent messages when it closes.
bool node_departure::announce_stop() {
  constexpr std::chrono::seconds receipts_within{1};
  const auto raft = shard_.raft();
  if (raft.current_role != role::leader) return true;
  if (open_notices_) return *open_notices_ == 0;
  open_notices_ = std::make_shared<std::atomic<int>>(0);
  const auto end = [open = open_notices_, wake = shard_.ports.wake](const actors::request_result<empty_response>&) {
    if (--*open == 0) wake();
  };
  // Iterate over the connections, not over the cached member list, which may lack a node that has just joined.
  for (const auto& name : shard_.ports.peer_connections.reachable()) {
    if (shard_.view().is_voter(name)) continue;
    ++*open_notices_;
    shard_.ports.requests.call(actors::destination::on_node(shard_.settings.placement.shard, name), shutdown_notice{raft.term},
                               {.time_limit = receipts_within}, end);
  }
  return *open_notices_ == 0;
}

}  // namespace crema::cluster
