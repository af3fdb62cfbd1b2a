// Runs a shard's leadership transfers (leader_transfer.hpp), one at a time. On a follower, it answers the leader's probes. Part of
// shard_machine.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/host/leadership/leader_ranking.hpp"
#include "cluster/host/leadership/leader_transfer.hpp"
#include "cluster/host/reads/read_coordinator.hpp"

namespace crema::cluster {

class transfer_coordinator {
 public:
  transfer_coordinator(const shard_context& shard, const leader_ranking& ranking, read_coordinator& reads)
      : shard_(shard), ranking_(ranking), reads_(reads) {}

  /// Whether this node is ready to lead, is not stopping, and has not chosen a successor.
  bool keeps_leadership() const { return shard_.replica->is_ready_to_lead() && !has_resigned_ && !has_successor(); }
  /// Whether this node is transferring its leadership.
  bool is_under_way() const noexcept { return active_.has_value(); }
  /// Whether this node is stopping, and therefore declines leadership.
  bool has_resigned() const noexcept { return has_resigned_; }
  /// Whether the leader has asked if this node can take over the leadership, and this node has not answered yet.
  bool is_probed() const noexcept { return probe_.has_value(); }
  /// Whether a recent transfer stopped the actors and then failed. Optional transfers, such as those for balancing, should wait.
  bool is_backing_off() const noexcept { return shard_.now < backs_off_until_; }
  void end_backoff() noexcept { backs_off_until_ = shard_.now; }

  /// Starts a leadership transfer to one of the candidates. If an earlier transfer has not chosen its successor yet, that transfer fails
  /// and is replaced.
  void begin(
      std::vector<replica_id> candidates, membership::answer done = [](const std::optional<rejection>&) {});
  /// Handles an operator's request to make `node` the leader.
  void choose(const std::string& node, membership::answer done);
  /// Gives up leadership, and declines it from now on.
  void resign();
  /// Removes a candidate from the current transfer, because the connection to its node was lost.
  void drop(replica_id candidate);
  void receive(const probe_reply& reply);
  void receive(const transfer_probe& probe) { probe_ = probe; }
  /// Takes the next step of the transfer, if there is one.
  void advance(bool has_actors);
  /// Tells the leader whether this replica can take over the leadership, as soon as the replica has caught up or must decline. Call it in
  /// each step while is_probed().
  void answer_probe();

 private:
  struct active_transfer {
    leader_transfer transfer;
    membership::answer done;
    bool stores_choice = false;  // whether to store the successor as the operator's chosen leader, once it has accepted
  };

  bool has_successor() const noexcept { return active_ && active_->transfer.successor() != 0; }
  bool reaches_majority() const;

  const shard_context& shard_;
  const leader_ranking& ranking_;
  read_coordinator& reads_;
  std::optional<active_transfer> active_;
  std::optional<transfer_probe> probe_;  // kept until this replica has applied the probe's index, or declines
  instant backs_off_until_;
  bool has_resigned_ = false;
};

}  // namespace crema::cluster
