// Finds the existing cluster of a shard, or bootstraps the shard if no node has a cluster (see bootstrap.hpp). A new shard runs no actors
// until all of its initial nodes have become voters. Part of shard_machine.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/host/bootstrap/bootstrap.hpp"
#include "cluster/host/context/shard_context.hpp"

namespace crema::cluster {

class shard_bootstrapper {
 public:
  explicit shard_bootstrapper(shard_context& shard);

  /// Whether this node has not found or bootstrapped a cluster yet.
  bool is_searching() const noexcept { return bootstrap_.has_value(); }
  /// Whether the shard still waits for its initial nodes to become voters. Also true while this node cannot tell.
  bool is_forming() const noexcept { return is_forming_; }
  /// The cluster id that another node has reported, or 0 if no node has reported one. This node may not have joined that cluster yet.
  std::uint64_t reported_cluster_id() const noexcept { return reported_cluster_id_; }

  /// Sends this node's bootstrap status to its peers, and bootstraps the shard if this node was chosen for that. Call it periodically while
  /// is_searching(). If `logs_wait` is set, it also logs the nodes that are still missing.
  void search(bool logs_wait);
  /// Ends the search for a cluster, because the shard turns out to have a leader.
  void end_search() noexcept { bootstrap_.reset(); }
  void receive(const bootstrap_message& m);
  /// Tracks whether the initial nodes have all become voters. Once they have, the leader proposes an entry that records this. Call it in
  /// each step. Returns true if it has made that proposal.
  bool await_first_voters();

 private:
  shard_context& shard_;
  std::optional<bootstrap> bootstrap_;
  std::uint64_t reported_cluster_id_ = 0;
  bool is_forming_ = true;
  bool has_formed_ = false;  // whether the local state records that the shard has its initial voters
  // The term in which this node proposed the entry that records that the initial voters are complete.
  std::uint64_t formed_in_term_ = 0;
};

}  // namespace crema::cluster
