#include "cluster/host/bootstrap/total_loss_detector.hpp"

#include <algorithm>
#include <chrono>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"

namespace crema::cluster {

void total_loss_detector::hear(const bootstrap_message& m) {
  if (m.name != shard_.settings.node && shard_.settings.placement.admits(m.row)) empty_nodes_.try_emplace(m.name);
}

void total_loss_detector::hear(const announcement& a) {
  const auto& placement = shard_.settings.placement;
  if (placement.admits(a.row) || (placement.is_spare && a.applied != 0))
    empty_nodes_[a.name] = a.applied == 0 ? shard_.now : instant();
  else
    empty_nodes_.erase(a.name);
  if (a.applied != 0) begins_empty_ = false;
}

// The other nodes know that the shard has existed, so nobody bootstraps it. It is lost if each node of its microservice says that it has
// no data: a silent one may have them.
void total_loss_detector::check(std::uint64_t cluster_heard_of) {
  constexpr std::chrono::seconds said_within{1}, lost_after{3};
  const auto cluster = shard_.replica.cluster_id() != 0 ? shard_.replica.cluster_id() : cluster_heard_of;
  const bool is_empty =
      shard_.settings.all_nodes && cluster != 0 && shard_.replica->cluster() == 0 && shard_.replica.status(shard_.now).leader == 0;
  if (shard_.replica->cluster() != 0 || shard_.replica.status(shard_.now).leader != 0) begins_empty_ = false;
  const auto nodes = is_empty && shard_.settings.placement.admits(shard_.own_row()) ? shard_.settings.all_nodes() : node_rows();
  for (const auto& [name, row] : nodes)
    if (shard_.settings.placement.admits(row)) empty_nodes_.try_emplace(name);
  empty_nodes_[shard_.settings.node] = shard_.now;
  const auto has_said_so = [&](const auto& n) { return n.second != instant() && shard_.now - n.second < said_within; };
  if (nodes.empty() || !(begins_empty_ || std::ranges::all_of(empty_nodes_, has_said_so))) return seems_lost_since_.reset();
  if (!seems_lost_since_) seems_lost_since_ = shard_.now;
  if (shard_.now - *seems_lost_since_ < lost_after) return;
  if (!begins_empty_ && !shard_.settings.has_only_views)
    throw std::invalid_argument("No node has the data of " + shard_.settings.shard_name +
                                with_program_name(". Check --data, or run 'crema recover' (docs/operate/recover.md)"));
  if (!begins_empty_ && empty_nodes_.begin()->first != shard_.settings.node) return;
  telemetry::log(telemetry::level::warn, "no node has the data of a shard; it is rebuilt from the others",
                 {{"shard", shard_.settings.shard_name}});
  assert_that(shard_.replica->applied() == 0, "only an empty replica takes the place of lost ones");
  shard_.replica.succeed_lost_replicas(cluster);
}

}  // namespace crema::cluster
