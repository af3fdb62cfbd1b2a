// Takes a stopping node out of a shard without an outage. Part of shard_machine.
//
//   the actors end, and another node leads ──▶ the node is removed, if it leaves the cluster ──▶ done
//
// If the leader finds no successor, it sends a shutdown notice to the nodes without a replica, so that their requests wait for its restart
// (see shard_availability).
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

  /// Starts the departure. `done` is called when the actors have stopped, and another node leads if any node can.
  void begin(std::function<void()> done);
  bool has_begun() const noexcept { return on_left_ != nullptr; }
  /// Whether this node is stopping, and should also be removed from the cluster.
  bool is_leaving_cluster() const;
  /// Continues the departure. Call it in each step once has_begun() is true and the actors have stopped. Returns true if it needs another
  /// step at once.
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
  std::shared_ptr<std::atomic<int>> open_notices_;  // the number of unacknowledged shutdown notices; null until they are sent
};

}  // namespace crema::cluster
