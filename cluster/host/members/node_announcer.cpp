#include "cluster/host/members/node_announcer.hpp"

namespace crema::cluster {

void node_announcer::announce(bool is_leaving) {
  const auto own = shard_.own_row();
  const bool is_voter = shard_.readers.has_replica && has(shard_.replica->configuration().voters, own.replica) &&
                        read_nodes(*shard_.replica)[shard_.settings.node] == own;
  // A voter without a leader announces itself too. It may have been removed while it was offline, which its own state cannot show.
  if (is_voter && shard_.raft().leader != 0 && !is_leaving) return;
  const announcement a{shard_.settings.node, own, shard_.replica->applied(), only_needs_metadata(), is_watching(), is_leaving};
  shard_.readers.are_events_polled = false;
  if (a.is_watching) announced_watching_at_ = shard_.now;
  if (shard_.replica->is_ready_to_lead()) return registrar_.handle_announcement(a);
  if (const auto& leader = shard_.leader_name(); !leader.empty() && shard_.send(leader, membership_channel, encode(a))) return;
  shard_.peers.send_to_all_peers(membership_channel, encode(a));
}

bool node_announcer::only_needs_metadata() const {
  if (shard_.replica->applied() != 0 || !shard_.replica.has_fresh_metadata(shard_.now)) return false;
  const auto& metadata = *shard_.replica.leader_metadata();
  const auto row = metadata.nodes.find(shard_.settings.node);
  return row != metadata.nodes.end() && row->second == shard_.own_row() && !is_member(metadata.configuration, shard_.replica->id());
}

bool node_announcer::is_watching() const { return shard_.readers.are_events_polled || !shard_.readers.subscribers.empty(); }

}  // namespace crema::cluster
