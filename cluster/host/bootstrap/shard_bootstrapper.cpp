#include "cluster/host/bootstrap/shard_bootstrapper.hpp"

#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema::cluster {

shard_bootstrapper::shard_bootstrapper(shard_context& shard) : shard_(shard) {
  if (shard_.replica.cluster_id() == 0) bootstrap_.emplace(shard_.settings.node, shard_.settings.join);
}

// Nodes know of each other from cluster.join, or learn of each other from the messages that this function sends.
void shard_bootstrapper::search(bool logs_wait) {
  bool there_is_one = shard_.replica.cluster_id() != 0;
  for (const auto& l : shard_.peers.poll_connections()) {
    if (!l.reported_name.empty()) bootstrap_->set_node_at(l.address, l.reported_name);
    there_is_one = there_is_one || l.cluster_id != 0;
  }
  if (there_is_one) return bootstrap_.reset();
  const auto initial_nodes = bootstrap_->initial_nodes(shard_.now, shard_.settings.placement, shard_.own_row()).size();
  if (const auto state = bootstrap_->is_bootstrap_node(shard_.now, shard_.settings.placement, shard_.own_row())
                             ? shard_.settings.first_state()
                             : std::nullopt) {
    assert_that(shard_.replica->applied() == 0, "only an empty replica bootstraps a shard");
    shard_.replica.initialize(shard_.peers.joins_only_itself() ? 1 : initial_nodes, *state);
    telemetry::log(telemetry::level::info, "no node belongs to a cluster yet, so this node bootstraps a new cluster",
                   {{"node", shard_.settings.node}});
    return bootstrap_.reset();
  }
  shard_.peers.send_to_all_peers(bootstrap_channel,
                                 encode(bootstrap_message{shard_.settings.node, shard_.own_row(), bootstrap_->status(shard_.now)}));
  if (!logs_wait) return;
  for (const auto& address : bootstrap_->missing_addresses(shard_.now))
    telemetry::log(telemetry::level::info, "waiting for all nodes in cluster.join before bootstrapping the cluster",
                   {{"missing", address}});
  if (initial_nodes == 0 && bootstrap_->status(shard_.now).complete)
    telemetry::log(telemetry::level::warn,
                   "no node runs this microservice, so its shards cannot be initialized; start a node for it with --contexts",
                   {{"microservice", shard_.settings.placement.microservice}});
}

void shard_bootstrapper::receive(const bootstrap_message& m) {
  if (m.name == shard_.settings.node) return;
  shard_.peers.learn(m.name, m.row);
  if (shard_.replica.cluster_id() != 0) {
    if (!m.status.known_nodes.empty())
      shard_.send(m.name, bootstrap_channel,
                  encode(bootstrap_message{shard_.settings.node, shard_.own_row(), {}, shard_.replica.cluster_id()}));
  } else if (bootstrap_ && m.status.known_nodes.empty()) {
    bootstrap_.reset();
    reported_cluster_id_ = m.cluster;
  } else if (bootstrap_) {
    bootstrap_->set_node_at(m.row.address, m.name);
    bootstrap_->observe(m.name, m.status, shard_.now, m.row);
  }
}

// At first, the node that bootstrapped the shard is its only voter. No actors run until the other initial nodes are voters too, so that no
// write is acknowledged while only one copy of it exists.
bool shard_bootstrapper::await_first_voters() {
  if (has_formed_ || shard_.replica.cluster_id() == 0) return false;
  const bool has_state = shard_.replica->cluster() != 0;
  const auto wanted = has_state ? read_first_voters(*shard_.replica->state().read()) : std::nullopt;
  is_forming_ = wanted.has_value();
  has_formed_ = has_state && !wanted;
  if (!wanted || shard_.replica->configuration().voters.size() < *wanted || !shard_.replica->is_ready_to_lead()) return false;
  if (const auto term = shard_.raft().term; std::exchange(formed_in_term_, term) == term) return false;
  shard_.replica->propose(put_first_voters(std::nullopt), [](proposal_result) {});
  return true;
}

}  // namespace crema::cluster
