#include "cluster/host/bootstrap/bootstrap.hpp"

#include <algorithm>

namespace crema::cluster {

namespace {

constexpr std::chrono::seconds status_age_max{2};  // a node without a cluster sends its status several times a second

}  // namespace

bootstrap::bootstrap(std::string node, const std::vector<std::string>& addresses) : node_(std::move(node)) {
  for (const auto& a : addresses) node_by_address_.emplace(a, "");
}

void bootstrap::set_node_at(const std::string& address, const std::string& node) {
  if (const auto at = node_by_address_.find(address); at != node_by_address_.end()) at->second = node;
}

bool bootstrap::has_recent_status(const std::string& node, time now) const {
  if (node == node_) return true;
  const auto at = statuses_.find(node);
  return at != statuses_.end() && now - at->second.at < status_age_max;
}

std::vector<std::string> bootstrap::missing_addresses(time now) const {
  std::vector<std::string> all;
  for (const auto& [address, node] : node_by_address_)
    if (node.empty() || !has_recent_status(node, now)) all.push_back(address);
  return all;
}

bootstrap_status bootstrap::status(time now) const {
  bootstrap_status w{{node_}, missing_addresses(now).empty()};
  for (const auto& [node, received] : statuses_)
    if (has_recent_status(node, now)) w.known_nodes.insert(node);
  return w;
}

std::vector<std::string> bootstrap::initial_nodes(time now, const replica_placement& placement, const node_row& own) const {
  node_rows all{{node_, own}};
  for (const auto& [node, received] : statuses_)
    if (has_recent_status(node, now)) all.emplace(node, received.row);
  return placement.among(all, {});
}

bool bootstrap::is_bootstrap_node(time now, const replica_placement& placement, const node_row& own_row) const {
  const auto own = status(now);
  const auto agrees = [&](const std::string& node) { return node == node_ || statuses_.at(node).status == own; };
  node_rows rows;
  for (const auto& node : own.known_nodes) rows.emplace(node, node == node_ ? own_row : statuses_.at(node).row);
  const auto is_admitted = [&, claimed = placement.as_claimed(rows)](const std::string& node) { return claimed.admits(rows.at(node)); };
  const auto first = std::ranges::find_if(own.known_nodes, is_admitted);
  return own.complete && first != own.known_nodes.end() && *first == node_ && std::ranges::all_of(own.known_nodes, agrees);
}

}  // namespace crema::cluster
