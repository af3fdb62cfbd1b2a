#include "cluster/router/merged_status.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "cluster/host/context/cluster_status.hpp"

namespace crema::cluster {

namespace {

using shard_statuses = std::vector<reports::cluster_shard>;

bool is_leaderless(const reports::cluster_shard& shard) { return shard.leader.empty(); }

// A shard that recovers serves nothing until all other shards have answered, which a shard without a leader cannot do.
bool waits_for_leaderless(const shard_statuses& shards, shard_id shard) {
  return std::ranges::any_of(shards, is_leaderless) &&
         std::ranges::any_of(shards[shard].nodes, [](const auto& node) { return node.is_unconfirmed.has_value(); });
}

// Lists the problems of all shards, beginning with the shards that have no leader. Duplicates are removed: every shard reports the same
// problem of a node, and every shard of a microservice reports the same outage.
std::vector<std::string> problems_of_shards(const shard_statuses& shards) {
  std::vector<std::string> all;
  const auto add = [&](const std::string& problem) {
    if (std::ranges::count(all, problem) == 0) all.push_back(problem);
  };
  for (const auto& shard : shards)
    if (is_leaderless(shard)) add(shard.problems.at(0));
  for (const auto& shard : shards) std::ranges::for_each(shard.problems, add);
  return all;
}

// Merges what the shards report about each node. The reports of shards that have a leader take precedence, because this node's information
// about a shard without a leader may be missing or stale.
std::map<std::string, reports::cluster_node> nodes_of_shards(const shard_statuses& shards) {
  std::map<std::string, reports::cluster_node> by_name;
  for (const bool has_leader : {true, false})
    for (const auto& shard : shards)
      for (const auto& node : shard.nodes)
        if (is_leaderless(shard) != has_leader) reports::by_fields()(by_name.try_emplace(node.node, node).first->second, node);
  return by_name;
}

}  // namespace

reports::cluster_status merge_cluster_status(const shard_statuses& shards) {
  reports::cluster_status all{shards.front(), shards};
  if (std::ranges::any_of(shards, is_leaderless)) {
    all.status = "DOWN";
    all.leader.clear();
  }
  all.problems = problems_of_shards(shards);
  all.nodes.clear();
  for (auto& [name, node] : nodes_of_shards(shards)) {
    auto &leads = node.leads.emplace(), &replicas = node.replicas.emplace();
    for (std::size_t shard = 0; shard < shards.size(); ++shard) {
      if (shards[shard].leader == name) leads.push_back(shard);
      const auto same = std::ranges::find(shards[shard].nodes, name, &reports::cluster_node::node);
      if (same != shards[shard].nodes.end() && same->role != "none" && same->role != "removed") replicas.push_back(shard);
    }
    node.stop = show_stop(shards, name);
    all.nodes.push_back(std::move(node));
  }
  return all;
}

void add_microservices(reports::cluster_status& to, const system_declaration& system, shard_mask down) {
  if (system.microservices.empty() || !to.shards) return;
  const auto& shards = *to.shards;
  auto& listed = to.microservices.emplace();
  for (const auto& contexts : system.microservices) {
    const auto& first = system.contexts[contexts.front()];
    const auto own = first.microservice.shards(static_cast<shard_id>(shards.size()));
    auto& shown = listed.emplace_back(reports::microservice{first.name, "UP"});
    for (const auto context : contexts) shown.contexts.push_back(system.contexts[context].name);
    for (auto shard = own.first; shard < own.end(); ++shard) {
      shown.shards.push_back(shard);
      if (shown.status == "UP" && waits_for_leaderless(shards, shard)) shown.status = "WAITING";
      if (down[shard] || is_leaderless(shards[shard])) to.status = shown.status = "DOWN";
    }
    for (auto& node : to.nodes) {
      if (node.microservice != first.stored_name) continue;
      shown.nodes.push_back(node.node);
      node.microservice = first.name;
    }
  }
}

}  // namespace crema::cluster
