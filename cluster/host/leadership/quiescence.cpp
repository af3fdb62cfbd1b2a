#include "cluster/host/leadership/quiescence.hpp"

#include <algorithm>
#include <chrono>

namespace crema::cluster {

namespace {

constexpr auto heartbeat_overdue_after = heartbeat_interval + std::chrono::milliseconds(75);
// In an idle shard, the heartbeats between nodes replace Raft's heartbeats. A follower therefore sets Raft's election timer to the time
// since the last heartbeat from the leader's node. Node heartbeats are less frequent than Raft heartbeats, so the follower subtracts this
// constant from that time. On average, an election then starts as soon after a failure as it would with Raft heartbeats.
constexpr std::chrono::milliseconds heartbeat_credit{75};

}  // namespace

bool quiescence::is_idle() const {
  const auto raft = shard_.raft();
  return raft.leader != 0 && raft.last == shard_.replica->applied() && !transfers_.is_under_way() && !transfers_.has_resigned() &&
         (raft.current_role == role::leader ? has_placed_members_ : is_member(shard_.replica->configuration(), shard_.replica->id()));
}

// Computes whether the Raft members are exactly the nodes that should have a replica. If no node qualifies for a replica, the result is
// true, because the leader has no change to make.
void quiescence::check_members() {
  const auto& view = shard_.view();
  const auto placed = view.placed();
  const bool are_placed =
      view.configuration.voters.size() == placed.size() && std::ranges::all_of(placed, [&](const auto& n) { return view.is_voter(n); });
  has_placed_members_ = (are_placed || placed.empty()) && view.configuration.learners.empty() && view.configuration.voters_outgoing.empty();
  checked_revision_ = shard_.status().revision;
}

void quiescence::update_flags() {
  if (checked_revision_ != shard_.status().revision) check_members();
  const bool idle = is_idle();
  if (idle) shard_.flags.idle_index = shard_.replica->applied();
  shard_.flags.idle_term = idle ? shard_.raft().term : 0;
}

// Returns the arrival time of the node heartbeat that shows the replica `id` to be idle in the current term. Returns nullopt if there is no
// such heartbeat, or if the next heartbeat is overdue.
std::optional<instant> quiescence::heartbeat_of(replica_id id) const {
  const auto& node = shard_.peers.name_of(id);
  const auto row = shard_.view().nodes.find(node);
  if (row == shard_.view().nodes.end() || row->second.replica != id) return std::nullopt;
  const auto at = shard_.ports.node_health.idle_at(node, shard_.settings.placement.shard, shard_.raft().term, shard_.replica->applied());
  return at && shard_.now - *at < heartbeat_overdue_after ? at : std::nullopt;
}

bool quiescence::skip_ticks(std::uint32_t ticks) {
  const auto raft = shard_.raft();
  const auto& configuration = shard_.replica->configuration();
  if (raft.current_role == role::leader) {
    const auto has_heartbeat = [this](replica_id id) { return id == shard_.replica->id() || heartbeat_of(id); };
    if (!raft.is_replicated || !is_idle() || !std::ranges::all_of(configuration.voters, has_heartbeat)) return false;
    for (const auto id : configuration.voters) shard_.members.record_contact(id, shard_.now);
    shard_.replica->skip_ticks(ticks, 0);
    return true;
  }
  const auto received_at = raft.leader != 0 ? heartbeat_of(raft.leader) : std::nullopt;
  if (!received_at) {
    if (ticks > 1) shard_.replica->skip_ticks(ticks - 1, ~std::uint32_t{0});
    return false;
  }
  shard_.members.record_contact(raft.leader, shard_.now);
  const auto silence = std::max(shard_.now - *received_at - heartbeat_credit, instant::duration(0));
  shard_.replica->skip_ticks(ticks, static_cast<std::uint32_t>(silence / tick_interval));
  return true;
}

bool quiescence::may_sleep() const {
  if (shard_.replica->applied() == 0) return shard_.replica.has_fresh_metadata(shard_.now);
  if (!is_quiescent_ || !is_idle()) return false;
  const auto raft = shard_.raft();
  return raft.current_role != role::leader ||
         (raft.is_replicated && shard_.status().lead.is_here && shard_.readers.lease_until_ms <= to_ms(shard_.now));
}

}  // namespace crema::cluster
