#include "cluster/host/bootstrap/shard_founder.hpp"

#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/telemetry/log.hpp"

namespace crema::cluster {

shard_founder::shard_founder(shard_context& shard) : shard_(shard) {
  if (shard_.replica.cluster_id() == 0) bootstrap_.emplace(shard_.settings.node, shard_.settings.join);
}

// All nodes were told of each other, or hear of each other here.
void shard_founder::search(bool logs_wait) {
  bool there_is_one = shard_.replica.cluster_id() != 0;
  for (const auto& l : shard_.peers.poll_connections()) {
    if (!l.reported_name.empty()) bootstrap_->meet(l.address, l.reported_name);
    there_is_one = there_is_one || l.cluster_id != 0;
  }
  if (there_is_one) return bootstrap_.reset();
  const auto founders = bootstrap_->founders(shard_.now, shard_.settings.placement, shard_.own_row()).size();
  if (const auto state = bootstrap_->is_bootstrap_node(shard_.now, shard_.settings.placement, shard_.own_row())
                             ? shard_.settings.first_state()
                             : std::nullopt) {
    assert_that(shard_.replica->applied() == 0, "only an empty replica bootstraps a shard");
    shard_.replica.found(shard_.peers.joins_only_itself() ? 1 : founders, *state);
    telemetry::log(telemetry::level::info, "no node has a cluster yet, and this one begins it", {{"node", shard_.settings.node}});
    return bootstrap_.reset();
  }
  shard_.peers.send_to_all_peers(bootstrap_channel,
                                 encode(bootstrap_message{shard_.settings.node, shard_.own_row(), bootstrap_->word(shard_.now)}));
  if (!logs_wait) return;
  for (const auto& address : bootstrap_->silent(shard_.now))
    telemetry::log(telemetry::level::info, "waiting for all nodes in cluster.join before bootstrapping the cluster",
                   {{"missing", address}});
  if (founders == 0 && bootstrap_->word(shard_.now).complete)
    telemetry::log(telemetry::level::warn, "no node runs a microservice; start one with --contexts",
                   {{"microservice", shard_.settings.placement.microservice}});
}

void shard_founder::receive(const bootstrap_message& m) {
  if (m.name == shard_.settings.node) return;
  shard_.peers.learn(m.name, m.row);
  if (shard_.replica.cluster_id() != 0) {
    if (!m.word.knows.empty())
      shard_.send(m.name, bootstrap_channel,
                  encode(bootstrap_message{shard_.settings.node, shard_.own_row(), {}, shard_.replica.cluster_id()}));
  } else if (bootstrap_ && m.word.knows.empty()) {
    bootstrap_.reset();
    cluster_heard_of_ = m.cluster;
  } else if (bootstrap_) {
    bootstrap_->meet(m.row.address, m.name);
    bootstrap_->hear(m.name, m.word, shard_.now, m.row);
  }
}

// The founder is the only voter at first. No actors run before the others vote, so nothing is acknowledged with one copy.
bool shard_founder::await_first_voters() {
  if (has_formed_ || shard_.replica.cluster_id() == 0) return false;
  const bool has_state = shard_.replica->cluster() != 0;
  const auto wanted = has_state ? read_first_voters(*shard_.replica->state().read()) : std::nullopt;
  is_forming_ = wanted.has_value();
  has_formed_ = has_state && !wanted;
  if (!wanted || shard_.replica->who().voters.size() < *wanted || !shard_.replica->is_ready_to_lead()) return false;
  if (const auto term = shard_.raft().term; std::exchange(formed_in_term_, term) == term) return false;
  shard_.replica->propose(put_first_voters(std::nullopt), [](proposal_result) {});
  return true;
}

}  // namespace crema::cluster
