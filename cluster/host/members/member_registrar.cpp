#include "cluster/host/members/member_registrar.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/telemetry/log.hpp"

namespace crema::cluster {

void member_registrar::handle_announcement(const announcement& a) {
  if (a.name != shard_.settings.node && shard_.peers.joins_only_itself()) {
    if (std::exchange(last_rejected_node_, a.name) != a.name)
      telemetry::log(telemetry::level::error,
                     "another node cannot join, because this node's cluster.join lists only its own address; restart this node with the "
                     "addresses of all nodes",
                     {{"node", a.name}});
    return;
  }
  if (a.is_leaving) {
    if (!transfers_.keeps_leadership()) return;  // the leaving node will repeat its announcement
    // A node that is listed in cluster.join is a permanent member, and is not removed when it stops. The leader looks for the node in the
    // leader's cluster.join, because the stopping node may have left its own address out of its cluster.join.
    const bool is_permanent = std::ranges::count(shard_.settings.join, a.row.address) > 0;
    if (!is_permanent) membership::remove_leaving_node(*shard_.replica, a, shard_.ports.peer_connections.reachable());
    return metadata_.send_to(a.name);
  }
  shard_.peers.learn(a.name, a.row);
  loss_.observe(a);
  const auto& announced = shard_.view().announced;
  if (const auto last = announced.find(a.name); last == announced.end() || last->second != a.row.replica)
    shard_.revise().view.announced[a.name] = a.row.replica;
  if (!shard_.replica->is_ready_to_lead()) {
    if (const auto& leader = shard_.leader_name(); !leader.empty()) shard_.send(leader, membership_channel, encode(a));
    return;
  }
  const bool begins_watch = a.is_watching && metadata_.watch(a.name);
  if (!a.has_metadata || begins_watch) metadata_.send_to(a.name);
  if (shard_.members.handle_announcement(*shard_.replica, a, shard_.now)) return;
  // The announcing replica was removed earlier, so it must be reset. A reset message makes the receiving node move its data aside, so a
  // deposed leader must never send it. The leader therefore first has a majority confirm its leadership.
  reads_.ask_majority([this, a](const std::optional<rejection>& why) {
    if (why || !shard_.replica->is_ready_to_lead() || is_member(shard_.replica->configuration(), a.row.replica)) return;
    const bool has_moved = shard_.settings.placement.replicas != 0 && read_nodes(*shard_.replica)[a.name].replica == a.row.replica;
    shard_.send(a.name, reset_channel,
                encode(replica_reset{a.row.replica, has_moved ? replica_reset::reason::moved : replica_reset::reason::removed}));
  });
}

void member_registrar::change(input::change c) {
  if (!transfers_.keeps_leadership()) return c.done(rejection::stopped("This node is no longer the leader; try again."));
  switch (c.what) {
    case node_change::remove: return shard_.members.remove(*shard_.replica, c.node, shard_.now, c.done);
    case node_change::drain: return membership::drain(*shard_.replica, c.node, true, c.done);
    case node_change::add: return membership::drain(*shard_.replica, c.node, false, c.done);
    case node_change::lead: return transfers_.choose(c.node, std::move(c.done));
  }
}

void member_registrar::prune() {
  const auto& settings = shard_.settings;
  if (transfers_.keeps_leadership()) shard_.members.retire_replica(*shard_.replica, shard_.now);
  if (settings.remove_after.count() > 0)
    shard_.members.remove_silent(*shard_.replica, shard_.peers.reports(shard_.now), settings.join, settings.remove_after, shard_.now);
}

}  // namespace crema::cluster
