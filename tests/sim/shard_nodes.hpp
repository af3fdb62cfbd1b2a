// The nodes below the shards of shards.hpp. A shard has a replica on two or three of them, with its log and state on files. Replicas,
// members, placement, reads and leases are the product's; what cluster/host/shard_host does with threads happens here step by step.
//
// Nodes are killed, paused, cut off and drained. Their clocks differ in speed, as much as leader_lease allows. Writes fail, the power goes,
// a disk is lost. Meanwhile clients raise a counter in each shard, and read it at any replica.
//
// What must hold: no read shows less than was acknowledged or read before it began; once nothing fails any more, the replicas are where
// the placement wants them and nowhere else, and have the same data.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "storage/store.hpp"
#include "tests/sim/shards.hpp"

namespace crema::sim {

class shard_nodes {
 public:
  static constexpr std::chrono::milliseconds step{10};

  virtual ~shard_nodes() = default;
  virtual void take_step() = 0;

  /// The state of the shard's leader, for its actors, until end_acting(); null: nobody leads. A commit takes steps until a majority has it,
  /// or throws storage::superseded.
  virtual std::shared_ptr<storage::store> begin_to_act(shard_id shard) = 0;
  /// False: the actors have to end. Their node does not die before that.
  virtual bool may_act(shard_id shard) const = 0;
  virtual void end_acting(shard_id shard) = 0;
  /// For a canary: a commit of the actors that waits for nobody.
  virtual void propose(shard_id shard, std::string_view changes) = 0;
  /// The actors of both run, and the link between their nodes is not cut.
  virtual bool reaches(shard_id from, shard_id to) const = 0;

  /// Nothing fails any more, and the clients end.
  virtual void mend() = 0;
  /// What keeps them from being at rest, for people; empty: they are.
  virtual std::string rest_lacks() const = 0;
  /// At rest.
  virtual void compare_replicas() = 0;
};

/// One node begins each shard, with its `data`; the others join. `out` gets findings and counts. Only one may exist at a time.
std::unique_ptr<shard_nodes> make_shard_nodes(const shards_plan& plan, const std::vector<std::unique_ptr<storage::store>>& data,
                                              shards_run& out);

/// All rows of all tables.
void copy_rows(const storage::store& from, storage::store& to);

}  // namespace crema::sim
