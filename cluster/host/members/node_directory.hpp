// Keeps what a shard's status says of the cluster's nodes: their rows, their reports, and the routes to them. It stops this node if its
// settings or its declaration contradict what it finds (ADR 93).
#pragma once

#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>

#include "cluster/host/bootstrap/shard_founder.hpp"
#include "cluster/host/members/shard_availability.hpp"

namespace crema::cluster {

class node_directory {
 public:
  node_directory(shard_context& shard, shard_founder& founder, shard_availability& availability)
      : shard_(shard), founder_(founder), availability_(availability) {}

  /// Takes the nodes' rows from the state, or else from the leader's metadata. Throws std::invalid_argument if this node must stop.
  void update_nodes();
  /// Chooses relays for the nodes that are disconnected.
  void update_routes();
  /// Sends this node's report to the others. `piece`: as in state_comparison.
  void report(const chunk_digest& piece, bool asks_for_repair, bool is_stopping);
  void receive(const std::string& node, node_report r);
  /// Throws as update_nodes().
  void receive(shard_metadata leader_metadata);

  /// Throws storage_error if this node would misread the state.
  void check_declaration();
  /// Throws std::invalid_argument if another node has this node's name.
  void refuse_duplicate_name() const;
  /// Throws not_current() if this node's data belong to another cluster than most of its peers.
  void refuse_other_cluster();

 private:
  void refuse_second_cluster() const;
  void refuse_other_claim() const;

  shard_context& shard_;
  shard_founder& founder_;
  shard_availability& availability_;
  bool has_dialled_ = false;                          // its peers have had the time between two checks to answer
  std::optional<std::uint64_t> checked_declaration_;  // the stored one that this node's was last checked against
};

}  // namespace crema::cluster
