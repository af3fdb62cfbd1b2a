// Maintains the information about the cluster's nodes in a shard's status: the member list, the nodes' reports, and the routes to them. It
// also stops this node, by throwing an exception, if the node's settings or system definition contradict the cluster's (ADR 93). Part of
// shard_machine.
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>

#include "cluster/host/bootstrap/shard_bootstrapper.hpp"
#include "cluster/host/members/shard_availability.hpp"

namespace crema::cluster {

class node_directory {
 public:
  node_directory(shard_context& shard, shard_bootstrapper& bootstrapper, shard_availability& availability)
      : shard_(shard), bootstrapper_(bootstrapper), availability_(availability) {}

  /// Reloads the member list: from the leader's metadata if this node has no replica, and otherwise from the local state. Throws
  /// std::invalid_argument if the list contradicts this node's settings.
  void update_nodes();
  /// Chooses relays for the nodes that are disconnected.
  void update_routes();
  /// Sends this node's status report to the other nodes. `chunk` is the latest digest of a part of the local data, which the leader uses to
  /// compare the replicas.
  void report(const chunk_digest& chunk, bool asks_for_repair, bool is_stopping);
  void receive(const std::string& node, node_report r);
  /// Applies the shard metadata that the leader has sent. Throws std::invalid_argument if its member list contradicts this node's settings.
  void receive(shard_metadata leader_metadata);

  /// Throws storage_error if the system definition in this node's program would misread the stored state.
  void check_declaration();
  /// Throws std::invalid_argument if another node has this node's name.
  void reject_duplicate_name() const;
  /// Throws storage::not_current() if most of this node's peers reject it because its data belong to another cluster.
  void reject_other_cluster();

 private:
  void reject_second_cluster() const;
  void reject_other_claim() const;

  shard_context& shard_;
  shard_bootstrapper& bootstrapper_;
  shard_availability& availability_;
  // False until the first call of reject_other_cluster(). That call checks nothing, to give the peers time to answer.
  bool has_dialled_ = false;
  std::optional<std::uint64_t> checked_declaration_;  // the digest of the stored system definition at the last check
};

}  // namespace crema::cluster
