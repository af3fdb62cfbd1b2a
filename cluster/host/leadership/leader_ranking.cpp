#include "cluster/host/leadership/leader_ranking.hpp"

#include <algorithm>
#include <map>

#include "storage/tables/stored_schema.hpp"

namespace crema::cluster {

bool leader_ranking::is_fitter(const std::string& node, const std::string& than) const {
  return shard_.ports.fitness.view()->is_fitter(node, than, shard_bits{1} << shard_.settings.placement.shard);
}

std::optional<defect> leader_ranking::defect_of(const std::string& node) const {
  return shard_.ports.fitness.view()->defect_of(node, shard_bits{1} << shard_.settings.placement.shard);
}

// A slow leader is still correct. So it is better than an election, a drained leader, or one with another declaration.
bool leader_ranking::must_give_way(const std::string& node, const std::string& to) const {
  return is_fitter(to, node) && defect_of(node) > defect::slow_disk;
}

bool leader_ranking::has_fitter_voter() const {
  if (defect_of(shard_.settings.node) == defect::stalled) return false;  // this replica runs again, so the view is outdated
  const auto& view = shard_.view();
  return std::ranges::any_of(view.nodes, [&](const auto& n) { return view.is_voter(n.first) && is_fitter(n.first, shard_.settings.node); });
}

// Counts direct connections only. An automatic transfer never loses a connection, so transfers cannot cycle.
bool leader_ranking::reaches_as_many(const std::string& node) const {
  const auto& reports = shard_.view().reports;
  const auto own = reports.find(shard_.settings.node), other = reports.find(node);
  return own != reports.end() && other != reports.end() && std::ranges::all_of(own->second.reachable_peers, [&](const auto& n) {
           return n == node || other->second.reachable_peers.contains(n);
         });
}

result<replica_id> leader_ranking::candidate(const std::string& node) const {
  auto id = shard_.members.transfer_target(*shard_.replica, node, shard_.now);
  if (const auto defects = shard_.ports.fitness.view()->defects_of(node); id && !defects.empty() && is_fitter(shard_.settings.node, node))
    return rejection::conflict(defects.front());
  if (id && shard_.peers.declaration_of(node).value_or(shard_.settings.declaration) != shard_.settings.declaration)
    return rejection::conflict("The node '" + node +
                               "' has a different declaration. It can lead once no node with the current declaration is up.");
  return id;
}

// The voters that need not give way to another. One whose fitness is unknown is the last resort. Prefers those with the stored declaration,
// since any other would transfer leadership again.
std::vector<replica_id> leader_ranking::candidates() const {
  const auto stored = storage::stored_digest(*shard_.replica->state().read());
  std::vector<replica_id> alike, others;
  std::map<std::string, replica_id> targets;
  auto fittest = shard_.settings.node;
  for (const auto& node : shard_.ports.peer_connections.reachable())
    if (const auto id = shard_.members.transfer_target(*shard_.replica, node, shard_.now)) {
      targets[node] = *id;
      if (is_fitter(node, fittest)) fittest = node;
    }
  const bool has_fit_target = std::ranges::any_of(targets, [this](const auto& t) { return defect_of(t.first) == defect::none; });
  for (const auto& [node, id] : targets)
    if (defect_of(node) ? !must_give_way(node, fittest) : !has_fit_target)
      (shard_.peers.declaration_of(node) == stored ? alike : others).push_back(id);
  return alike.empty() ? others : alike;
}

std::vector<replica_id> leader_ranking::fitter_candidates() const {
  auto all = has_fitter_voter() ? candidates() : std::vector<replica_id>();
  std::erase_if(all, [this](replica_id id) {
    const auto& node = shard_.peers.name_of(id);
    return !(shard_.peers.declaration_of(node) == shard_.settings.declaration ? is_fitter(node, shard_.settings.node)
                                                                              : must_give_way(shard_.settings.node, node));
  });
  return all;
}

bool leader_ranking::can_take_over(const std::string& node) const {
  return shard_.ports.fitness.view()->reports.contains(node) && reaches_as_many(node) && candidate(node);
}

std::string leader_ranking::preferred_leader() const {
  const auto& view = shard_.view();
  const auto placed = shard_.settings.placement.among(view.nodes, view.drained, view.who);
  if (placed.empty()) return {};
  for (const auto& node : {view.chosen_leader, placed.front()})
    if (std::ranges::count(placed, node) > 0 && (node == shard_.settings.node || can_take_over(node))) return node;
  return {};
}

}  // namespace crema::cluster
