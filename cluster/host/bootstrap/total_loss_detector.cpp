#include "cluster/host/bootstrap/total_loss_detector.hpp"

#include <algorithm>
#include <chrono>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "storage/kv/directory/not_current.hpp"

namespace crema::cluster {

void total_loss_detector::observe(const bootstrap_message& m) {
  if (m.name != shard_.settings.node && shard_.settings.placement.admits(m.row)) empty_nodes_.try_emplace(m.name);
}

void total_loss_detector::observe(const announcement& a) {
  const auto& placement = shard_.settings.placement;
  if (placement.admits(a.row) || (placement.is_reserved && a.applied != 0))
    empty_nodes_[a.name] = a.applied == 0 ? shard_.now : instant();
  else
    empty_nodes_.erase(a.name);
  if (a.applied != 0) begins_empty_ = false;
}

// Returns the nodes that could have the shard's data. The list is empty if this node cannot tell whether the data are lost:
// - The shard may be new.
// - Not all nodes are known yet.
// - The shard belongs to another microservice, whose own nodes must report the loss.
std::vector<std::string> total_loss_detector::possible_holders(const shard_bootstrapper& bootstrapper) const {
  const auto& settings = shard_.settings;
  std::vector<std::string> names;
  if (settings.all_nodes && settings.placement.admits(shard_.own_row())) {
    if (shard_.replica.cluster_id() == 0 && bootstrapper.reported_cluster_id() == 0) return {};
    const auto all = settings.all_nodes();
    if (!all.empty()) names.push_back(settings.node);
    for (const auto& [name, row] : all)
      if (settings.placement.admits(row)) names.push_back(name);
  } else if (settings.placement.shard == 0 && !settings.microservice.empty() && shard_.replica.cluster_id() == 0 &&
             !bootstrapper.is_searching()) {
    // This is the coordination shard (shard 0). After a restore, its data are on the nodes of only one microservice. The list of all nodes
    // is stored in this same shard, so that list is not available here. Take the nodes from the peer connections instead.
    for (const auto& l : shard_.ports.peer_connections.port().state()) {
      if (!l.up) return {};
      names.push_back(l.reported_name);
    }
  }
  return names;
}

// A shard whose replicas are all empty is not simply bootstrapped again, because other nodes know that it has existed. It counts as lost
// only if every node of its microservice reports that it has no data. A node that does not respond may still have the data.
void total_loss_detector::check(const shard_bootstrapper& bootstrapper) {
  constexpr std::chrono::seconds reported_within{1}, lost_after{3};
  const bool is_empty = shard_.replica->cluster() == 0 && shard_.replica.status(shard_.now).leader == 0;
  if (!is_empty) begins_empty_ = false;
  const auto nodes = is_empty ? possible_holders(bootstrapper) : std::vector<std::string>();
  for (const auto& name : nodes) empty_nodes_.try_emplace(name);
  empty_nodes_[shard_.settings.node] = shard_.now;
  const auto has_reported_empty = [&](const auto& n) { return n.second != instant() && shard_.now - n.second < reported_within; };
  if (nodes.empty() || !(begins_empty_ || std::ranges::all_of(empty_nodes_, has_reported_empty))) return seems_lost_since_.reset();
  if (!seems_lost_since_) seems_lost_since_ = shard_.now;
  if (shard_.now - *seems_lost_since_ < lost_after) return;
  if (!begins_empty_ && !shard_.settings.has_only_views)
    throw storage::not_current("it is empty, and no other node has the data of " + shard_.settings.shard_name);
  if (!begins_empty_ && empty_nodes_.begin()->first != shard_.settings.node) return;
  telemetry::log(telemetry::level::warn,
                 "no node has the data of this shard, so the shard starts empty and is rebuilt from the other shards",
                 {{"shard", shard_.settings.shard_name}});
  assert_that(shard_.replica->applied() == 0, "only an empty replica takes the place of lost ones");
  shard_.replica.replace_lost_replicas(shard_.replica.cluster_id() != 0 ? shard_.replica.cluster_id() : bootstrapper.reported_cluster_id());
}

}  // namespace crema::cluster
