#include "cluster/host/leadership/leader_balancer.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace crema::cluster {

namespace {

constexpr std::chrono::seconds spread_after{2};  // how long a new leader keeps the shard before it considers balancing
// How long to wait for the preferred leader, which may only be restarting, before balancing among the other nodes.
constexpr std::chrono::seconds preferred_leader_wait{12};

}  // namespace

void leader_balancer::yield_to_healthier_node() {
  if (!may_yield() || (shard_.status().lead.is_here && transfers_.is_backing_off())) return;
  if (auto healthier = ranking_.healthier_candidates(); !healthier.empty()) transfers_.begin(std::move(healthier));
}

// This node reaches `node` only through a third node, the relay, and snapshots are not relayed. So leadership moves to a voter that has a
// direct connection to `node`. That voter need not be the relay, because the relay may have no replica.
void leader_balancer::yield_to_relay_of(const std::string& node) {
  if (!shard_.peers.routes().contains(node) || !may_yield() || transfers_.is_backing_off()) return;
  for (const auto& [name, report] : shard_.view().reports) {
    if (name == shard_.settings.node || !report.reachable_peers.contains(node) || !ranking_.reaches_as_many(name)) continue;
    if (const auto next = ranking_.candidate(name)) return transfers_.begin({*next});
  }
}

// A shard can be reserved for a microservice that is added later. There are two cases:
// - A node of that microservice has claimed the shard. Leadership moves to the microservice once all other replicas have moved there.
// - The shard is not claimed yet. Leadership moves to a node whose settings do not list the new microservice yet, because such a node keeps
//   the shard available.
void leader_balancer::yield_to_added_microservice() {
  const auto& view = shard_.view();
  if (!view.placement.is_reserved || !may_yield() || view.placement.admits(shard_.own_row())) return;
  const bool is_claimed = !claimant_among(view.nodes).empty();
  std::vector<replica_id> successors;
  for (const auto& [name, row] : view.nodes) {
    if (name == shard_.settings.node || !is_member(shard_.replica->configuration(), row.replica)) continue;
    if (is_claimed && !view.placement.admits(row)) return;
    if (const auto id = shard_.members.transfer_target(*shard_.replica, name, shard_.now);
        id && (is_claimed || shard_.peers.declaration_of(name) == any_declaration))
      successors.push_back(*id);
  }
  if (!successors.empty()) transfers_.begin(std::move(successors));
}

// Transfers leadership to a better suited or preferred node.
void leader_balancer::rebalance(instant actors_started_at) {
  if (!shard_.status().lead.is_here || !may_yield() || transfers_.is_backing_off()) return;
  const auto& view = shard_.view();
  if (view.drained.contains(shard_.settings.node)) return transfers_.begin(ranking_.candidates());
  if (shard_.now - actors_started_at < spread_after) return;
  if (!shard_.settings.is_one_of_several) return yield_to_placed_node();
  auto next = ranking_.preferred_leader();
  if (next.empty() && shard_.now - actors_started_at >= preferred_leader_wait) {
    auto others = shard_.settings.placement.among(view.nodes, view.drained, view.configuration);
    std::erase_if(others, [this](const std::string& node) { return !ranking_.can_take_over(node); });
    next = shard_.ports.node_health.view()->less_loaded(others);
    if (next.empty() || !shard_.ports.node_health.claim_balancing(shard_.now)) return;
  }
  if (next.empty() || next == shard_.settings.node) return;
  if (const auto id = ranking_.candidate(next)) transfers_.begin({*id});
}

// A leader never removes its own replica. So if this node should no longer have a replica, it transfers leadership, and the next leader
// removes the replica.
void leader_balancer::yield_to_placed_node() {
  const auto placed = shard_.settings.placement.among(shard_.view().nodes, shard_.view().drained, shard_.view().configuration);
  if (std::ranges::count(placed, shard_.settings.node) > 0) return;
  for (const auto& node : placed)
    if (const auto id = ranking_.candidate(node); id && ranking_.reaches_as_many(node)) return transfers_.begin({*id});
}

}  // namespace crema::cluster
