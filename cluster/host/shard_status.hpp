// What a shard's state machine tells the rest of the node.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/host/cluster_status.hpp"

namespace crema::cluster {

/// Where commands are to go, and whether the actors are to run here.
struct leadership_state {
  std::uint64_t term = 0;
  std::string node;              ///< the leader; empty: none is known
  bool is_here = false;          ///< this one leads, and is ready
  bool is_transferring = false;  ///< this one can still commit, so its actors may finish what they have
  bool is_stopping = false;      ///< it is transferring because this node stops, so there may be no successor
  friend bool operator==(const leadership_state&, const leadership_state&) = default;
};

/// The status that the machine publishes after a step.
struct shard_status {
  cluster_view view;  ///< without peer connections
  leadership_state lead;
  std::uint64_t leadership_version = 0;  ///< counts the changes of `lead`
  std::string reported_history;          ///< by the leader, to a node without a replica
  bool takes_requests = false;           ///< as of facade_host
  bool is_down = false;                  ///< as of other_nodes
  bool is_restarting = false;            ///< its leader has stopped on purpose, and requests wait for the next one
  bool has_cluster = false;              ///< the shard has been bootstrapped
  std::uint64_t revision = 0;            ///< grows when more changes than update() always copies

  /// Most steps only advance the log.
  void update(const shard_status& next) {
    if (revision != next.revision || leadership_version != next.leadership_version) *this = next;
    view.agreement = next.view.agreement;
    view.applied = next.view.applied;
    takes_requests = next.takes_requests;
    has_cluster = next.has_cluster;
  }
};

}  // namespace crema::cluster
