// Leadership in shard_machine: when the actors run here, and when to transfer leadership.
#include <algorithm>
#include <utility>

#include "cluster/host/shard_machine.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::cluster {

namespace {

constexpr std::chrono::seconds spread_after{2};   // after becoming leader
constexpr std::chrono::seconds stand_in_for{12};  // before balancing without the preferred leader, which may only be restarting
constexpr std::chrono::seconds retry_after{10};   // after a failed transfer that stopped the actors
constexpr std::chrono::seconds deferral_max{10};  // the shard takes no command meanwhile

}  // namespace

void shard_machine::update_leadership() {
  const bool is_here = keeps_leadership() && !is_forming_ && ports_.readers.has_replica && !awaits_handover() &&
                       !defers_to_stored_declaration() && !withholds_actors();
  if (is_here || !replica_->is_ready_to_lead()) withholds_since_.reset();
  leadership_state lead{status_.view.agreement.term, is_here ? settings_.node : leader_name(), is_here,
                        !is_here && replica_->is_ready_to_lead()};
  if (lead == status_.lead) return;
  status_.lead = std::move(lead);
  ++status_.leadership_version;
  leader_changed_at_ = now_;
  if (!is_here) return;
  has_actors_ = true;
  acts_since_ = now_;
}

void shard_machine::take(input::actors_ended& e) {
  if (e.leadership_version == status_.leadership_version) has_actors_ = false;
}

// Actors also fail when their commit is refused. The step that refused it has published the loss of leadership by now, however slow it was.
void shard_machine::check_actors() {
  if (!actors_failure_) return;
  if (actors_failure_->leadership_version != status_.leadership_version) return actors_failure_.reset();
  const bool awaits_rebuild = replica_->is_damaged() && !candidates().empty() && now_ - actors_failed_at_ < deferral_max;
  if (!awaits_rebuild) throw std::runtime_error(actors_failure_->why);
}

void shard_machine::take(input::step_down& /*s*/) {
  if (keeps_leadership()) begin_transfer(candidates());
}

void shard_machine::take(input::leave& l) {
  on_left_ = std::move(l.done);
  stopping_since_ = now_;
  report();  // or a node of another version would wait to transfer leadership back
  send(leader_name(), probe_reply_channel, encode(probe_reply{replica_->id(), status_.lead.term, 0, false}));  // it may have accepted
  if (replica_->is_ready_to_lead() && !(hand_over_ && hand_over_->transfer.successor() != 0)) begin_transfer(candidates());
}

// It may have been elected meanwhile, or its first successor has failed.
void shard_machine::advance_leaving() {
  if (!on_left_ || has_actors_ || hand_over_) return;
  constexpr std::chrono::seconds removed_within{10};  // after that, the shard has lost a voter, as if the node had failed
  const bool may_wait = is_leaving_cluster() && now_ - stopping_since_ < removed_within;
  const bool awaits_removal = may_wait && !has_left_cluster();
  // An announcement can be lost, so the node goes on announcing its departure until the leader has erased its row.
  const auto& metadata = replica_.leader_metadata();
  const bool is_listed = replica_.has_fresh_metadata(now_) && metadata && metadata->nodes.contains(settings_.node);
  if (replica_->agreement().status().as == role::leader) {
    if (!std::exchange(has_retried_leaving_, true) || (awaits_removal && !candidates().empty())) {
      needs_another_step_ = true;
      return begin_transfer(candidates());
    }
  } else if (awaits_removal || (may_wait && is_listed)) {
    return;
  }
  if (is_leaving_cluster() && !bootstrap_ && !std::exchange(has_announced_departure_, true)) announce();  // so that its row goes, too
  if (announce_stop()) std::exchange(on_left_, [] {})();
}

// Returns true once the node may go. It waits for receipts, because the transport drops what it has not written when it closes.
bool shard_machine::announce_stop() {
  constexpr std::chrono::seconds receipts_within{1};
  const auto raft = replica_->agreement().status();
  if (raft.as != role::leader) return true;
  if (!stop_notices_) {
    stop_notices_ = {{}, now_ + receipts_within, now_};
    for (const auto& [name, row] : status_.view.nodes)
      if (!has(replica_->who().voters, row.replica)) stop_notices_->nodes.insert(name);
  }
  auto& [nodes, given_up_at, resent_at] = *stop_notices_;
  if (now_ >= resent_at) {
    resent_at = now_ + tick_interval;
    std::erase_if(nodes, [&](const std::string& node) { return !send(node, stop_channel, encode(stop_notice{raft.term})); });
  }
  return nodes.empty() || now_ >= given_up_at;
}

void shard_machine::on_stop_notice(const std::string& node, stop_notice n) {
  if (n.is_receipt) {
    if (stop_notices_) stop_notices_->nodes.erase(node);
    return;
  }
  if (!leaders_stop_ || leaders_stop_->term < n.term) leaders_stop_ = {n.term, now_ + settings_.restart_time_limit};
  update_availability();
  send(node, stop_channel, encode(stop_notice{n.term, true}));
}

// A copy of the state is not relayed, so the relay node is the better leader.
void shard_machine::yield_to_relay_of(const std::string& node) {
  const auto route = peers_.routes().find(node);
  if (route == peers_.routes().end() || !keeps_leadership() || hand_over_ || now_ < rebalances_leadership_at_ ||
      !reaches_as_many(route->second))
    return;
  if (const auto next = candidate(route->second)) begin_transfer({*next});
}

// Counts direct connections only. An automatic transfer never loses a connection, so transfers cannot cycle.
bool shard_machine::reaches_as_many(const std::string& node) const {
  const auto& reports = status_.view.reports;
  const auto own = reports.find(settings_.node), other = reports.find(node);
  return own != reports.end() && other != reports.end() && std::ranges::all_of(own->second.reachable_peers, [&](const auto& n) {
           return n == node || other->second.reachable_peers.contains(n);
         });
}

// Transfers leadership to a better suited or preferred node.
void shard_machine::rebalance_leadership() {
  if (!status_.lead.is_here || !keeps_leadership() || hand_over_ || now_ < rebalances_leadership_at_) return;
  const auto& view = status_.view;
  if (view.drained.contains(settings_.node)) return begin_transfer(candidates());
  if (now_ - acts_since_ < spread_after) return;
  if (!settings_.is_one_of_several) return yield_to_placed_node();
  auto next = preferred_leader();
  if (next.empty() && now_ - acts_since_ >= stand_in_for) {
    auto others = settings_.placement.among(view.nodes, view.drained);
    std::erase_if(others, [this](const std::string& node) { return !can_take_over(node); });
    next = ports_.fitness.view()->less_loaded(others);
    if (next.empty() || !ports_.fitness.claim_balancing(now_)) return;
  }
  if (next.empty() || next == settings_.node) return;
  if (const auto id = candidate(next)) begin_transfer({*id});
}

// A leader does not remove its own replica, so one that the placement no longer names hands over.
void shard_machine::yield_to_placed_node() {
  const auto placed = settings_.placement.among(status_.view.nodes, status_.view.drained);
  if (std::ranges::count(placed, settings_.node) > 0) return;
  for (const auto& node : placed)
    if (const auto id = candidate(node); id && reaches_as_many(node)) return begin_transfer({*id});
}

// A spare shard goes to its microservice once this leader is the last replica elsewhere. Before any node has claimed it, it goes to one
// that does not know of the microservice, and so keeps the shard available.
void shard_machine::yield_to_added_microservice() {
  const auto& view = status_.view;
  if (!view.placement.is_spare || !keeps_leadership() || hand_over_ || view.placement.admits(own_row())) return;
  const bool is_claimed = !claimant_among(view.nodes).empty();
  std::vector<replica_id> successors;
  for (const auto& [name, row] : view.nodes) {
    if (name == settings_.node || !is_member(replica_->who(), row.replica)) continue;
    if (is_claimed && !view.placement.admits(row)) return;
    if (const auto id = members_.transfer_target(*replica_, name, now_);
        id && (is_claimed || peers_.declaration_of(name) == any_declaration))
      successors.push_back(*id);
  }
  if (!successors.empty()) begin_transfer(std::move(successors));
}

// The operator's choice, or else the first node of the placement. Empty: neither can lead now.
std::string shard_machine::preferred_leader() const {
  const auto& view = status_.view;
  const auto placed = settings_.placement.among(view.nodes, view.drained);
  if (placed.empty()) return {};
  for (const auto& node : {view.chosen_leader, placed.front()})
    if (std::ranges::count(placed, node) > 0 && (node == settings_.node || can_take_over(node))) return node;
  return {};
}

bool shard_machine::can_take_over(const std::string& node) const {
  return ports_.fitness.view()->reports.contains(node) && reaches_as_many(node) && candidate(node);
}

result<replica_id> shard_machine::candidate(const std::string& node) const {
  auto id = members_.transfer_target(*replica_, node, now_);
  if (const auto defects = ports_.fitness.view()->defects_of(node); id && !defects.empty() && is_fitter(settings_.node, node))
    return rejection::conflict(defects.front());
  if (id && peers_.declaration_of(node).value_or(settings_.declaration) != settings_.declaration)
    return rejection::conflict("The node '" + node +
                               "' has a different declaration. It can lead once no node with the current declaration is up.");
  return id;
}

// The voters that need not give way to another. One whose fitness is unknown is the last resort. Prefers those with the stored declaration,
// since any other would transfer leadership again.
std::vector<replica_id> shard_machine::candidates() const {
  const auto stored = storage::stored_digest(*replica_->state().read());
  std::vector<replica_id> alike, others;
  std::map<std::string, replica_id> targets;
  auto fittest = settings_.node;
  for (const auto& node : ports_.peer_connections.reachable())
    if (const auto id = members_.transfer_target(*replica_, node, now_)) {
      targets[node] = *id;
      if (is_fitter(node, fittest)) fittest = node;
    }
  const bool has_fit_target = std::ranges::any_of(targets, [this](const auto& t) { return defect_of(t.first) == defect::none; });
  for (const auto& [node, id] : targets)
    if (defect_of(node) ? !must_give_way(node, fittest) : !has_fit_target)
      (peers_.declaration_of(node) == stored ? alike : others).push_back(id);
  return alike.empty() ? others : alike;
}

// Of a leader that is ready.
bool shard_machine::defers_to_stored_declaration() {
  if (const auto term = replica_->agreement().status().term; std::exchange(deferring_term_, term) != term)
    defers_until_ = now_ + deferral_max;
  if (now_ >= defers_until_) return false;
  const auto stored = storage::stored_digest(*replica_->state().read());
  bool is_awaited = false;
  std::vector<replica_id> alike;
  if (stored != 0 && settings_.declaration != 0 && stored != settings_.declaration)
    for (const auto& node : ports_.peer_connections.reachable()) {
      if (!status_.view.is_voter(node) || status_.view.drained.contains(node) || must_give_way(node, settings_.node)) continue;
      const auto declared = peers_.declaration_of(node);
      is_awaited = is_awaited || declared.value_or(stored) == stored;
      if (const auto id = members_.transfer_target(*replica_, node, now_); id && declared == stored) alike.push_back(*id);
    }
  if (!alike.empty() && !hand_over_) begin_transfer(std::move(alike));
  if (!is_awaited) defers_until_ = now_;
  return is_awaited;
}

// Replaces a transfer that is still probing.
void shard_machine::begin_transfer(std::vector<replica_id> candidates, membership::answer done) {
  if (hand_over_) hand_over_->done(rejection::conflict("Another leadership transfer has started; try again."));
  const auto transfer_timeout = (settings_.replica.consensus.election_ticks + 2) * tick_interval;
  hand_over_ = {{std::move(candidates), replica_->agreement().status().term, now_, transfer_timeout}, std::move(done)};
}

void shard_machine::advance_transfer() {
  if (!hand_over_) return;
  auto& transfer = hand_over_->transfer;
  const auto raft = replica_->agreement().status();
  if (transfer.successor() != 0 && std::exchange(hand_over_->stores_choice, false))
    replica_->propose(put_chosen_leader(peers_.name_of(transfer.successor())), [](proposal_result) {});
  switch (transfer.step(raft, has_actors_, now_)) {
    case leader_transfer::action::wait: return;
    case leader_transfer::action::probe:
      for (const auto id : transfer.candidates())
        send(peers_.name_of(id), probe_channel, encode(transfer_probe{raft.term, transfer.probe(), replica_->applied()}));
      return;
    case leader_transfer::action::ask_raft:
      ports_.readers.lease_until_ms = 0;
      lease_.handed_over(raft.term);
      return replica_->agreement().transfer_to(transfer.successor());
    case leader_transfer::action::finish: break;
  }
  const auto over = std::exchange(hand_over_, std::nullopt);
  if (over->transfer.failure() && over->transfer.successor() != 0) {
    rebalances_leadership_at_ = now_ + retry_after;
    replica_->agreement().transfer_to(replica_->id());  // cancels it, if Raft has missed ticks and still refuses proposals
    membership::revoke_choice(*replica_, peers_.name_of(over->transfer.successor()));
  }
  over->done(over->transfer.failure());
}

void shard_machine::answer_probe() {
  if (!probe_) return;
  const bool accepts = !on_left_ && !must_give_way(settings_.node, leader_name());
  if (replica_->agreement().status().term != probe_->term) return probe_.reset();
  if (accepts && replica_->applied() < probe_->applied) return;
  if (!accepts || reaches_majority())
    send(leader_name(), probe_reply_channel, encode(probe_reply{replica_->id(), probe_->term, probe_->number, accepts}));
  probe_.reset();
}

// In both directions: it needs their votes.
bool shard_machine::reaches_majority() const {
  const auto& view = status_.view;
  const auto leader = leader_name();
  const auto is_in_touch = [&](const std::string& node) { return node == leader || (view.is_voter(node) && view.reports.contains(node)); };
  return 1 + std::ranges::count_if(ports_.peer_connections.reachable(), is_in_touch) > std::ssize(view.who.voters) / 2;
}

}  // namespace crema::cluster
