// Finds a shard's cluster, or bootstraps it if no node has one (bootstrap.hpp). A new shard runs no actors until its first voters vote.
#pragma once

#include <cstdint>
#include <optional>

#include "cluster/host/bootstrap/bootstrap.hpp"
#include "cluster/host/shard_context.hpp"

namespace crema::cluster {

class shard_founder {
 public:
  explicit shard_founder(shard_context& shard);

  /// This node knows of no cluster yet.
  bool is_searching() const noexcept { return bootstrap_.has_value(); }
  /// The shard's first nodes do not all vote yet, or this node cannot tell.
  bool is_forming() const noexcept { return is_forming_; }
  /// The id of a cluster that another node has named, and that this node need not have joined; 0: none.
  std::uint64_t cluster_heard_of() const noexcept { return cluster_heard_of_; }

  /// Call it periodically while is_searching(). `logs_wait`: it also logs what it waits for.
  void search(bool logs_wait);
  /// The shard turns out to have a leader.
  void end_search() noexcept { bootstrap_.reset(); }
  void receive(const bootstrap_message& m);
  /// Call it in each step. Returns true if it has made a proposal.
  bool await_first_voters();

 private:
  shard_context& shard_;
  std::optional<bootstrap> bootstrap_;
  std::uint64_t cluster_heard_of_ = 0;
  bool is_forming_ = true;
  bool has_formed_ = false;           // as this node's own state says
  std::uint64_t formed_in_term_ = 0;  // in which this node proposed that the first voters are complete
};

}  // namespace crema::cluster
