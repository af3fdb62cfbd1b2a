#include "cluster/host/bootstrap/bootstrap.hpp"

#include <algorithm>

namespace crema::cluster {

namespace {

constexpr std::chrono::seconds word_holds{2};  // a node without a cluster says it several times a second

}  // namespace

bootstrap::bootstrap(std::string node, const std::vector<std::string>& addresses) : node_(std::move(node)) {
  for (const auto& a : addresses) named_.emplace(a, "");
}

void bootstrap::meet(const std::string& address, const std::string& node) {
  if (const auto at = named_.find(address); at != named_.end()) at->second = node;
}

bool bootstrap::is_there(const std::string& node, time now) const {
  if (node == node_) return true;
  const auto at = words_.find(node);
  return at != words_.end() && now - at->second.at < word_holds;
}

std::vector<std::string> bootstrap::silent(time now) const {
  std::vector<std::string> all;
  for (const auto& [address, node] : named_)
    if (node.empty() || !is_there(node, now)) all.push_back(address);
  return all;
}

bootstrap_status bootstrap::word(time now) const {
  bootstrap_status w{{node_}, silent(now).empty()};
  for (const auto& [node, said] : words_)
    if (is_there(node, now)) w.knows.insert(node);
  return w;
}

std::vector<std::string> bootstrap::founders(time now, const replica_placement& placement, const node_row& own) const {
  node_rows all{{node_, own}};
  for (const auto& [node, said] : words_)
    if (is_there(node, now)) all.emplace(node, said.row);
  return placement.among(all, {});
}

bool bootstrap::is_bootstrap_node(time now, const replica_placement& placement, const node_row& own_row) const {
  const auto own = word(now);
  const auto agrees = [&](const std::string& node) { return node == node_ || words_.at(node).word == own; };
  node_rows rows;
  for (const auto& node : own.knows) rows.emplace(node, node == node_ ? own_row : words_.at(node).row);
  const auto is_admitted = [&, claimed = placement.as_claimed(rows)](const std::string& node) { return claimed.admits(rows.at(node)); };
  const auto first = std::ranges::find_if(own.knows, is_admitted);
  return own.complete && first != own.knows.end() && *first == node_ && std::ranges::all_of(own.knows, agrees);
}

}  // namespace crema::cluster
