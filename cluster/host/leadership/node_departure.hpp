// Stops a node's part in a shard without an outage.
//
//   the actors end, and another node leads ──▶ the node is removed, if it leaves the cluster ──▶ done
//
// A leader that finds no successor tells the nodes that have no replica, so that they wait for its restart (shard_availability).
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "cluster/host/leadership/transfer_coordinator.hpp"
#include "cluster/host/members/node_announcer.hpp"

namespace crema::cluster {

class node_departure {
 public:
  node_departure(const shard_context& shard, const leader_ranking& ranking, transfer_coordinator& transfers, node_announcer& announcer)
      : shard_(shard), ranking_(ranking), transfers_(transfers), announcer_(announcer) {}

  /// `done`: as in input::leave.
  void begin(std::function<void()> done);
  bool has_begun() const noexcept { return on_left_ != nullptr; }
  /// The node stops, and is to be removed from the cluster.
  bool is_leaving_cluster() const;
  /// Call it in each step once has_begun(), and the actors have ended. Returns true if it needs another step at once.
  bool advance(bool knows_cluster);

 private:
  bool has_left_cluster() const;
  bool announce_stop();

  const shard_context& shard_;
  const leader_ranking& ranking_;
  transfer_coordinator& transfers_;
  node_announcer& announcer_;
  std::function<void()> on_left_;
  instant stopping_since_;
  bool has_retried_leaving_ = false, has_announced_departure_ = false;
  std::shared_ptr<std::atomic<int>> open_notices_;  // null: none was sent
};

}  // namespace crema::cluster
