#include "cluster/host/members/shard_availability.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace crema::cluster {

// After a restart, the leader is elected in a later term. So the restart is over once the leader sends shard metadata with a higher term
// than that of its shutdown notice. The metadata may arrive before this node has reconnected to the leader, so is_down() must be false as
// well.
void shard_availability::update() {
  const auto& metadata = shard_.replica.leader_metadata();
  if (leader_shutdown_ && metadata && metadata->term > leader_shutdown_->term && !is_down()) leader_shutdown_.reset();
  auto& status = shard_.revise();
  status.is_restarting = leader_shutdown_ && metadata && shard_.now < leader_shutdown_->awaited_until;
  status.is_down = !status.is_restarting && is_down();
}

void shard_availability::on_leader_metadata() {
  if (shard_.status().is_restarting) update();
  if (shard_.status().is_down && !shard_.awaits_handover()) shard_.revise().is_down = false;
}

void shard_availability::expect_restart(std::uint64_t term) {
  if (!leader_shutdown_ || leader_shutdown_->term < term) leader_shutdown_ = {term, shard_.now + shard_.settings.restart_time_limit};
  update();
}

// Only a shard that belongs to another microservice is ever reported as down. If this node knows no voters of the shard yet, it waits a
// second after its start before it reports that.
bool shard_availability::is_down() const {
  constexpr std::chrono::seconds answers_within{1};
  const auto& view = shard_.view();
  if (view.placement.microservice.empty() || view.placement.admits(shard_.own_row())) return false;
  if (view.configuration.voters.empty()) return shard_.now - started_at_ >= answers_within;
  if (shard_.awaits_handover()) return true;
  // This node is itself a voter, because the shard is still moving to a newly added microservice.
  if (view.is_voter(shard_.settings.node)) return false;
  const auto reached = shard_.ports.peer_connections.reachable();
  const auto voters = std::ranges::count_if(reached, [&](const std::string& node) { return view.is_voter(node); });
  return 2 * voters <= std::ssize(view.configuration.voters) && std::ranges::count(reached, shard_.leader_name()) == 0;
}

void shard_availability::update_readiness(bool is_forming) {
  const readiness_basis basis{shard_.status().revision, is_forming, shard_.readers.has_replica};
  if (std::exchange(basis_, basis) != basis) shard_.set_takes_requests(!is_forming && takes_requests());
}

bool shard_availability::takes_requests() {
  const auto& view = shard_.view();
  const auto own = view.nodes.find(shard_.settings.node);
  if (own == view.nodes.end() || view.drained.contains(shard_.settings.node)) return false;
  const bool votes = view.is_voter(shard_.settings.node);
  if (view.replicas == 0) return votes;
  if (has_been_ready_) return true;
  if (shard_.own_row().claims_shard && shard_.awaits_handover()) return false;
  // A node that has just started is not ready if the shard has too few voters, and this node should be a voter but is not yet. A rolling
  // restart waits for readiness, so it does not stop the next node while this node's vote is missing.
  const auto placed = view.placed();
  const auto voters = std::ranges::count_if(view.nodes, [&](const auto& n) { return view.is_voter(n.first); });
  const bool is_missed = voters < std::ssize(placed) && std::ranges::count(placed, shard_.settings.node) > 0;
  return has_been_ready_ = own->second.address == shard_.peers.own_address() && (votes ? shard_.readers.has_replica.load() : !is_missed);
}

}  // namespace crema::cluster
