#include "cluster/host/leadership/transfer_coordinator.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/process/assertion.hpp"

namespace crema::cluster {

void transfer_coordinator::begin(std::vector<replica_id> candidates, membership::answer done) {
  assert_that(shard_.raft().current_role == role::leader, "only a leader transfers leadership");
  assert_that(!has_successor(), "a transfer that has chosen its successor is not replaced");
  if (active_) active_->done(rejection::conflict("Another leadership transfer has started; try again."));
  const auto transfer_timeout = (shard_.settings.replica.consensus.election_ticks + 2) * tick_interval;
  active_ = {{std::move(candidates), shard_.raft().term, shard_.now, transfer_timeout}, std::move(done)};
}

void transfer_coordinator::choose(const std::string& node, membership::answer done) {
  const auto next = ranking_.candidate(node);
  if (!next) return done(next.why());
  // The operator's choice of leader is stored so that automatic balancing does not undo it. Balancing runs only if there are several
  // shards, so with a single shard the choice is not stored.
  const bool stores_choice = shard_.settings.is_one_of_several;
  if (*next == shard_.replica->id()) return stores_choice ? membership::choose_leader(*shard_.replica, node, done) : done(std::nullopt);
  begin({*next}, std::move(done));
  active_->stores_choice = stores_choice;
}

void transfer_coordinator::resign() {
  has_resigned_ = true;
  const probe_reply negative_reply{shard_.replica->id(), shard_.status().lead.term, 0, false};
  // Withdraws any earlier agreement to take over the leadership.
  shard_.send(shard_.leader_name(), probe_reply_channel, encode(negative_reply));
  if (shard_.replica->is_ready_to_lead() && !has_successor()) begin(ranking_.candidates());
}

void transfer_coordinator::drop(replica_id candidate) {
  if (active_) active_->transfer.drop(candidate);
}

void transfer_coordinator::receive(const probe_reply& reply) {
  if (active_) active_->transfer.receive_response(reply, shard_.now);
}

void transfer_coordinator::advance(bool has_actors) {
  if (!active_) return;
  auto& transfer = active_->transfer;
  const auto raft = shard_.raft();
  if (transfer.successor() != 0 && std::exchange(active_->stores_choice, false))
    shard_.replica->propose(put_chosen_leader(shard_.peers.name_of(transfer.successor())), [](proposal_result) {});
  switch (transfer.step(raft, has_actors, shard_.now)) {
    case leader_transfer::action::wait: return;
    case leader_transfer::action::probe:
      for (const auto id : transfer.candidates())
        shard_.send(shard_.peers.name_of(id), probe_channel,
                    encode(transfer_probe{raft.term, transfer.probe(), shard_.replica->applied()}));
      return;
    case leader_transfer::action::ask_raft:
      assert_that(!shard_.status().lead.is_here, "a leader stops taking commands before it lets another node lead");
      reads_.give_up_lease(raft.term);
      return shard_.replica->raft().transfer_to(transfer.successor());
    case leader_transfer::action::finish: break;
  }
  const auto over = std::exchange(active_, std::nullopt);
  if (over->transfer.failure() && over->transfer.successor() != 0) {
    constexpr std::chrono::seconds backoff{10};
    backs_off_until_ = shard_.now + backoff;
    // Cancel the failed transfer in Raft, by requesting a transfer to the leader itself. Raft rejects proposals until a transfer times out,
    // and that timeout is late if Raft has missed ticks.
    shard_.replica->raft().transfer_to(shard_.replica->id());
    membership::revoke_choice(*shard_.replica, shard_.peers.name_of(over->transfer.successor()));
  }
  over->done(over->transfer.failure());
}

void transfer_coordinator::answer_probe() {
  const bool accepts = !has_resigned_ && !ranking_.must_transfer_leadership(shard_.settings.node, shard_.leader_name());
  if (shard_.raft().term != probe_->term) return probe_.reset();
  if (accepts && shard_.replica->applied() < probe_->applied) return;
  if (!accepts || reaches_majority())
    shard_.send(shard_.leader_name(), probe_reply_channel,
                encode(probe_reply{shard_.replica->id(), probe_->term, probe_->number, accepts}));
  probe_.reset();
}

// Whether this node can exchange messages with a majority of the voters. Both directions must work, because it needs their votes.
bool transfer_coordinator::reaches_majority() const {
  const auto& view = shard_.view();
  const auto& leader = shard_.leader_name();
  const auto is_in_touch = [&](const std::string& node) { return node == leader || (view.is_voter(node) && view.reports.contains(node)); };
  return 1 + std::ranges::count_if(shard_.ports.peer_connections.reachable(), is_in_touch) > std::ssize(view.configuration.voters) / 2;
}

}  // namespace crema::cluster
