#include "cluster/host/leadership/leader_ranking.hpp"

#include <algorithm>
#include <map>

#include "storage/tables/stored_schema.hpp"

namespace crema::cluster {

bool leader_ranking::is_healthier(const std::string& node, const std::string& than) const {
  return shard_.ports.node_health.view()->is_healthier(node, than, shard_bits{1} << shard_.settings.placement.shard);
}

std::optional<defect> leader_ranking::defect_of(const std::string& node) const {
  return shard_.ports.node_health.view()->defect_of(node, shard_bits{1} << shard_.settings.placement.shard);
}

// A slow disk does not force a leadership transfer, because a slow leader still works correctly. Giving up leadership could be worse: it
// might cause an election, or the new leader might be drained or run another version of the system definition.
bool leader_ranking::must_transfer_leadership(const std::string& node, const std::string& to) const {
  return is_healthier(to, node) && defect_of(node) > defect::slow_disk;
}

bool leader_ranking::has_healthier_voter() const {
  // Ignore a health report that says that this replica is stalled. The report is outdated, because the replica is running this code.
  if (defect_of(shard_.settings.node) == defect::stalled) return false;
  const auto& view = shard_.view();
  return std::ranges::any_of(view.nodes,
                             [&](const auto& n) { return view.is_voter(n.first) && is_healthier(n.first, shard_.settings.node); });
}

// Only direct connections count, not those through a relay. An automatic transfer requires a successor that has all of the leader's
// connections. Otherwise a broken connection could make leadership move back and forth.
bool leader_ranking::reaches_as_many(const std::string& node) const {
  const auto& reports = shard_.view().reports;
  const auto own = reports.find(shard_.settings.node), other = reports.find(node);
  return own != reports.end() && other != reports.end() && std::ranges::all_of(own->second.reachable_peers, [&](const auto& n) {
           return n == node || other->second.reachable_peers.contains(n);
         });
}

result<replica_id> leader_ranking::candidate(const std::string& node) const {
  auto id = shard_.members.transfer_target(*shard_.replica, node, shard_.now);
  if (const auto defects = shard_.ports.node_health.view()->defects_of(node);
      id && !defects.empty() && is_healthier(shard_.settings.node, node))
    return rejection::conflict(defects.front());
  if (id && shard_.peers.declaration_of(node).value_or(shard_.settings.declaration) != shard_.settings.declaration)
    return rejection::conflict("The node '" + node +
                               "' runs a different version of the system's declaration. It can become the leader once no node with the "
                               "current declaration is running.");
  return id;
}

// Returns the voters that would keep the leadership if they received it:
// - A voter is left out if it would have to pass leadership on to a healthier node.
// - A voter of unknown health is left out if another voter is known to be healthy.
// - During an upgrade, voters that run the stored system definition (declaration) are preferred.
std::vector<replica_id> leader_ranking::candidates() const {
  const auto stored = storage::stored_digest(*shard_.replica->state().read());
  std::vector<replica_id> same_declaration, others;
  std::map<std::string, replica_id> targets;
  auto healthiest = shard_.settings.node;
  for (const auto& node : shard_.ports.peer_connections.reachable())
    if (const auto id = shard_.members.transfer_target(*shard_.replica, node, shard_.now)) {
      targets[node] = *id;
      if (is_healthier(node, healthiest)) healthiest = node;
    }
  const bool has_healthy_target = std::ranges::any_of(targets, [this](const auto& t) { return defect_of(t.first) == defect::none; });
  for (const auto& [node, id] : targets)
    if (defect_of(node) ? !must_transfer_leadership(node, healthiest) : !has_healthy_target)
      (shard_.peers.declaration_of(node) == stored ? same_declaration : others).push_back(id);
  return same_declaration.empty() ? others : same_declaration;
}

std::vector<replica_id> leader_ranking::healthier_candidates() const {
  auto all = has_healthier_voter() ? candidates() : std::vector<replica_id>();
  std::erase_if(all, [this](replica_id id) {
    const auto& node = shard_.peers.name_of(id);
    return !(shard_.peers.declaration_of(node) == shard_.settings.declaration ? is_healthier(node, shard_.settings.node)
                                                                              : must_transfer_leadership(shard_.settings.node, node));
  });
  return all;
}

bool leader_ranking::can_take_over(const std::string& node) const {
  return shard_.ports.node_health.view()->reports.contains(node) && reaches_as_many(node) && candidate(node);
}

std::string leader_ranking::preferred_leader() const {
  const auto& view = shard_.view();
  const auto placed = shard_.settings.placement.among(view.nodes, view.drained, view.configuration);
  if (placed.empty()) return {};
  for (const auto& node : {view.chosen_leader, placed.front()})
    if (std::ranges::count(placed, node) > 0 && (node == shard_.settings.node || can_take_over(node))) return node;
  return {};
}

}  // namespace crema::cluster
