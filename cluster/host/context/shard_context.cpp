#include "cluster/host/context/shard_context.hpp"

#include <algorithm>

namespace crema::cluster {

shard_context::shard_context(const host_settings& of_shard, const shard_ports& to_node, replica_dependencies parts)
    : settings(of_shard), ports(to_node), replica(settings, std::move(parts), readers) {
  auto& view = status_.view;
  view.cluster = settings.cluster;
  view.node = settings.node;
  if (settings.is_one_of_several) view.shard = settings.placement.shard;
  view.placement = settings.placement;
  view.shard_name = settings.shard_name;
}

node_row shard_context::own_row() const {
  const auto& placement = settings.placement;
  const bool claims = placement.is_reserved && !placement.microservice.empty() && placement.microservice == settings.microservice;
  return {replica->id(), peers.own_address(), settings.microservice, claims};
}

const std::string& shard_context::leader_name() const {
  static const std::string nobody;
  const auto& name = peers.name_of(replica.status(now).leader);
  return name == settings.node ? nobody : name;
}

// An added microservice starts only after all other nodes have given up their replicas of its shard. Those nodes may run an older version,
// which could not read the records of the new microservice.
bool shard_context::awaits_handover() const {
  const auto& placement = settings.placement;
  if (!placement.is_reserved || placement.microservice.empty()) return false;
  const auto& view = status_.view;
  const auto is_foreign = [&](const auto& n) { return !placement.admits(n.second) && is_member(view.configuration, n.second.replica); };
  return claimant_among(view.nodes).empty() || std::ranges::any_of(view.nodes, is_foreign);
}

void shard_context::follow_log() {
  const auto& metadata = replica.leader_metadata();
  auto& view = status_.view;
  view.raft = replica.status(now);
  view.applied = metadata ? metadata->applied : replica->applied();
  status_.has_cluster = replica.cluster_id() != 0;
  const auto& configuration = metadata ? metadata->configuration : replica->configuration();
  const auto replicas = metadata ? metadata->replicas : settings.placement.replicas;
  if (view.configuration == configuration && view.replicas == replicas) return;
  revise().view.configuration = configuration;
  view.replicas = replicas;
}

void shard_context::set_leadership(leadership_state lead) {
  status_.lead = std::move(lead);
  ++status_.leadership_version;
}

}  // namespace crema::cluster
