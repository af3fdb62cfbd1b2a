// The status that a shard's state machine publishes to the rest of the node.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/host/context/cluster_status.hpp"

namespace crema::cluster {

/// A shard's leadership as this node sees it: the node to which commands are sent, and whether the actors should run on this node.
struct leadership_state {
  std::uint64_t term = 0;
  std::string node;      ///< the name of the leader's node; empty if no leader is known
  bool is_here = false;  ///< whether this node leads, and its actors should run
  /// Whether this node is still Raft's leader, although its actors should not run. It can still commit, so the actors may finish their
  /// current commands.
  bool is_transferring = false;
  /// Whether this node is giving up its leadership because it is stopping. It may stop even if no other node takes over.
  bool is_stopping = false;
  friend bool operator==(const leadership_state&, const leadership_state&) = default;
};

/// The status that the machine publishes after a step.
struct shard_status {
  cluster_view view;  ///< without `peer_connections` and `node_health`, which shard_host::view() adds
  leadership_state lead;
  std::uint64_t leadership_version = 0;  ///< counts the changes of `lead`
  std::string reported_timeline;         ///< on a node without a replica: the leader's timeline id (which changes with each restore)
  bool takes_requests = false;           ///< whether this node accepts requests; see facade_host::takes_requests()
  bool is_down = false;                  ///< whether the shard's microservice is down; see other_nodes::is_down()
  bool is_restarting = false;            ///< whether the leader has shut down, and requests wait for the next leader
  bool has_cluster = false;              ///< whether the shard has been bootstrapped
  /// Incremented when a rarely changing field changes, so that update() knows that it must copy the whole status.
  std::uint64_t revision = 0;

  /// Copies `next` into this status. Most steps only advance the log, so the whole status is copied only if its revision or its leadership
  /// has changed.
  void update(const shard_status& next) {
    if (revision != next.revision || leadership_version != next.leadership_version) *this = next;
    view.raft = next.view.raft;
    view.applied = next.view.applied;
    takes_requests = next.takes_requests;
    has_cluster = next.has_cluster;
  }
};

}  // namespace crema::cluster
