#include "cluster/host/leadership/leader_balancer.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace crema::cluster {

namespace {

constexpr std::chrono::seconds spread_after{2};   // after becoming leader
constexpr std::chrono::seconds stand_in_for{12};  // before balancing without the preferred leader, which may only be restarting

}  // namespace

void leader_balancer::yield_to_fitter_node() {
  if (!may_yield() || (shard_.status().lead.is_here && transfers_.is_backing_off())) return;
  if (auto fitter = ranking_.fitter_candidates(); !fitter.empty()) transfers_.begin(std::move(fitter));
}

// A copy of the state is not relayed, so a voter that reaches the node directly is the better leader. The relay itself may have no replica.
void leader_balancer::yield_to_relay_of(const std::string& node) {
  if (!shard_.peers.routes().contains(node) || !may_yield() || transfers_.is_backing_off()) return;
  for (const auto& [name, report] : shard_.view().reports) {
    if (name == shard_.settings.node || !report.reachable_peers.contains(node) || !ranking_.reaches_as_many(name)) continue;
    if (const auto next = ranking_.candidate(name)) return transfers_.begin({*next});
  }
}

// A spare shard goes to its microservice once this leader is the last replica elsewhere. Before any node has claimed it, it goes to one
// that does not know of the microservice, and so keeps the shard available.
void leader_balancer::yield_to_added_microservice() {
  const auto& view = shard_.view();
  if (!view.placement.is_spare || !may_yield() || view.placement.admits(shard_.own_row())) return;
  const bool is_claimed = !claimant_among(view.nodes).empty();
  std::vector<replica_id> successors;
  for (const auto& [name, row] : view.nodes) {
    if (name == shard_.settings.node || !is_member(shard_.replica->who(), row.replica)) continue;
    if (is_claimed && !view.placement.admits(row)) return;
    if (const auto id = shard_.members.transfer_target(*shard_.replica, name, shard_.now);
        id && (is_claimed || shard_.peers.declaration_of(name) == any_declaration))
      successors.push_back(*id);
  }
  if (!successors.empty()) transfers_.begin(std::move(successors));
}

// Transfers leadership to a better suited or preferred node.
void leader_balancer::rebalance(instant acts_since) {
  if (!shard_.status().lead.is_here || !may_yield() || transfers_.is_backing_off()) return;
  const auto& view = shard_.view();
  if (view.drained.contains(shard_.settings.node)) return transfers_.begin(ranking_.candidates());
  if (shard_.now - acts_since < spread_after) return;
  if (!shard_.settings.is_one_of_several) return yield_to_placed_node();
  auto next = ranking_.preferred_leader();
  if (next.empty() && shard_.now - acts_since >= stand_in_for) {
    auto others = shard_.settings.placement.among(view.nodes, view.drained, view.who);
    std::erase_if(others, [this](const std::string& node) { return !ranking_.can_take_over(node); });
    next = shard_.ports.fitness.view()->less_loaded(others);
    if (next.empty() || !shard_.ports.fitness.claim_balancing(shard_.now)) return;
  }
  if (next.empty() || next == shard_.settings.node) return;
  if (const auto id = ranking_.candidate(next)) transfers_.begin({*id});
}

// A leader does not remove its own replica, so one that the placement no longer names hands over.
void leader_balancer::yield_to_placed_node() {
  const auto placed = shard_.settings.placement.among(shard_.view().nodes, shard_.view().drained, shard_.view().who);
  if (std::ranges::count(placed, shard_.settings.node) > 0) return;
  for (const auto& node : placed)
    if (const auto id = ranking_.candidate(node); id && ranking_.reaches_as_many(node)) return transfers_.begin({*id});
}

}  // namespace crema::cluster
