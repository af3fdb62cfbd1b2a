// Runs a shard's leadership transfers (leader_transfer.hpp), one at a time. On a follower, it answers the leader's probes.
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

  /// This node is ready to lead, does not stop, and has chosen no successor.
  bool keeps_leadership() const { return shard_.replica->is_ready_to_lead() && !has_resigned_ && !has_successor(); }
  /// This node transfers its leadership.
  bool is_under_way() const noexcept { return hand_over_.has_value(); }
  /// This node stops, so it wants no leadership.
  bool has_resigned() const noexcept { return has_resigned_; }
  /// The leader waits for this node's answer.
  bool is_probed() const noexcept { return probe_.has_value(); }
  /// A transfer has stopped the actors in vain a moment ago. One that is not necessary should wait.
  bool is_backing_off() const noexcept { return shard_.now < backs_off_until_; }
  void end_backoff() noexcept { backs_off_until_ = shard_.now; }

  /// Replaces a transfer that is still probing.
  void begin(
      std::vector<replica_id> candidates, membership::answer done = [](const std::optional<rejection>&) {});
  /// An operator wants this node to lead.
  void choose(const std::string& node, membership::answer done);
  /// Gives up leadership, and declines it from now on.
  void resign();
  /// The replica is disconnected.
  void drop(replica_id candidate);
  void receive(const probe_reply& reply);
  void receive(const transfer_probe& probe) { probe_ = probe; }
  /// Takes the next step of the transfer, if there is one.
  void advance(bool has_actors);
  /// Call it in each step while is_probed().
  void answer_probe();

 private:
  struct hand_over {
    leader_transfer transfer;
    membership::answer done;
    bool stores_choice = false;  // of an operator, once the successor has accepted
  };

  bool has_successor() const noexcept { return hand_over_ && hand_over_->transfer.successor() != 0; }
  bool reaches_majority() const;

  const shard_context& shard_;
  const leader_ranking& ranking_;
  read_coordinator& reads_;
  std::optional<hand_over> hand_over_;
  std::optional<transfer_probe> probe_;  // until this replica reaches its index
  instant backs_off_until_;
  bool has_resigned_ = false;
};

}  // namespace crema::cluster
