// Quiescence in shard_machine: an idle shard sends no heartbeats of its own, and takes a step only with those of its node (docs/adr/0151).
//
// A node's heartbeat names the term of each replica that is idle there (fitness_report). To a follower, that of its leader counts as a
// Raft heartbeat. A leader sends none while those of all members come. If one is missing, Raft's own timers go on from there.
//
// A node's heartbeat commits nothing and grants no lease. So it can only delay an election.
#include <algorithm>

#include "cluster/host/shard_machine.hpp"

namespace crema::cluster {

namespace {

constexpr auto heartbeat_overdue_after = heartbeat_interval + std::chrono::milliseconds(75);
// They are rarer than Raft's, so they count as this much younger. On average, an election then begins as soon after a failure.
constexpr std::chrono::milliseconds heartbeat_credit{75};
constexpr std::chrono::seconds awake_after_new_leader{2};  // forwarded requests are repeated by ticks

}  // namespace

bool shard_machine::is_idle() const {
  const auto raft = replica_->agreement().status();
  return raft.leader != 0 && raft.last == replica_->applied() && !hand_over_ && !on_left_ && is_member(replica_->who(), replica_->id());
}

// When the heartbeat has come that shows this replica to be idle in the present term. Nothing: there is none, or it is overdue.
std::optional<instant> shard_machine::heartbeat_of(replica_id id) const {
  const auto& node = peers_.name_of(id);
  const auto row = status_.view.nodes.find(node);
  if (row == status_.view.nodes.end() || row->second.replica != id) return std::nullopt;
  const auto at = ports_.fitness.idle_at(node, settings_.placement.shard, replica_->agreement().status().term);
  return at && now_ - *at < heartbeat_overdue_after ? at : std::nullopt;
}

// Call it before the step's inputs, which may reset Raft's timer. Returns false if Raft must take this tick itself.
bool shard_machine::skip_ticks(std::uint32_t ticks) {
  const auto raft = replica_->agreement().status();
  const auto& who = replica_->who();
  if (raft.as == role::leader) {
    const auto is_heard = [this](replica_id id) { return id == replica_->id() || heartbeat_of(id); };
    if (!raft.is_replicated || !is_idle() || !who.voters_outgoing.empty() || !std::ranges::all_of(who.voters, is_heard) ||
        !std::ranges::all_of(who.learners, is_heard))
      return false;
    for (const auto* const ids : {&who.voters, &who.learners})
      for (const auto id : *ids) members_.hear(id, now_);
    replica_->skip_ticks(ticks, 0);
    return true;
  }
  const auto heard_at = raft.leader != 0 ? heartbeat_of(raft.leader) : std::nullopt;
  if (!heard_at) {
    if (ticks > 1) replica_->skip_ticks(ticks - 1, ~std::uint32_t{0});
    return false;
  }
  members_.hear(raft.leader, now_);
  const auto silence = std::max(now_ - *heard_at - heartbeat_credit, instant::duration(0));
  replica_->skip_ticks(ticks, static_cast<std::uint32_t>(silence / tick_interval));
  return true;
}

// Whether nothing needs a tick before the node's next heartbeat.
bool shard_machine::may_sleep() const {
  if (now_ < leader_changed_at_ + awake_after_new_leader || bootstrap_ || probe_ || repair_offer_ || actors_failure_) return false;
  if (replica_->applied() == 0) return replica_.has_fresh_metadata(now_);
  if (!is_quiescent_ || !is_idle()) return false;
  const auto raft = replica_->agreement().status();
  return raft.as != role::leader || (raft.is_replicated && status_.lead.is_here && ports_.readers.lease_until_ms <= to_ms(now_));
}

}  // namespace crema::cluster
