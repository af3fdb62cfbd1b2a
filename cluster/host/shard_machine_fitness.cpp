// The fitness rule (cluster/fitness/fitness_view.hpp), applied to one shard.
#include <algorithm>
#include <utility>

#include "cluster/host/shard_machine.hpp"
#include "storage/kv/directory/data_directory.hpp"

namespace crema::cluster {

// At each tick, because ticks are rare on a slow disk.
void shard_machine::apply_fitness() {
  auto& signs = ports_.fitness.signs_of(settings_.placement.shard);
  signs.is_full = !replica_->state().has_capacity();
  signs.is_damaged = replica_->is_damaged();
  signs.leads = replica_->is_ready_to_lead();
  const auto leader = leader_name();
  const auto leaders_defect = defect_of(leader);
  replica_.track_damage(leaders_defect.value_or(defect::damaged) < defect::damaged);
  const bool has_damaged_leader = leaders_defect == defect::damaged;
  signs.is_unrepairable = signs.is_damaged && has_damaged_leader && unrepaired_in_term_ == replica_->agreement().status().term;
  // A damaged leader withholds snapshots. A replica that needs one can answer no read, so it must not pass for the fittest.
  const auto& view = status_.view;
  const auto report = view.reports.find(leader);
  signs.awaits_snapshot = has_damaged_leader && has(replica_->who().voters, replica_->id()) && report != view.reports.end() &&
                          report->second.applied > replica_->applied();
  replica_->agreement().defer_elections(has_fitter_voter());
  if (!keeps_leadership() || hand_over_ || (status_.lead.is_here && now_ < rebalances_leadership_at_)) return;
  if (auto fitter = fitter_candidates(); !fitter.empty()) begin_transfer(std::move(fitter));
}

// An unfit node is still elected if it has the longest log. New actors would adopt its clock at once, and fire timers by it. So they wait
// for the clock's confirmation and for a transfer, but not for long: neither may ever come.
bool shard_machine::withholds_actors() {
  constexpr std::chrono::seconds wait_max{3};
  if (status_.lead.is_here && status_.lead.term == status_.view.agreement.term) return false;
  if (!withholds_since_) withholds_since_ = now_;
  if (now_ - *withholds_since_ >= wait_max) return false;
  const auto view = ports_.fitness.view();
  const auto has_wrong_clock = [this](const auto& r) { return defect_of(r.first) == defect::wrong_clock; };
  if (view->reports.size() > 1 && std::ranges::all_of(view->reports, has_wrong_clock)) return false;  // there is nothing to wait for
  return !ports_.fitness.is_clock_confirmed() || (defect_of(settings_.node) > defect::slow_disk && !fitter_candidates().empty());
}

// A damaged replica keeps its vote and its log all the time, so a repair never costs a majority. It may hold the last good copy of a
// row, so it fills in what is damaged in the leader's copy. Once it is intact, it leads, and repairs the others.
void shard_machine::send_repairs() {
  std::map<replica_id, repair_progress> going_on;
  for (const auto& [node, r] : status_.view.reports) {
    if (!keeps_leadership() || r.damaged == replica_->id() || !is_member(replica_->who(), r.damaged)) continue;
    auto& repair = going_on[r.damaged] = repairs_.try_emplace(r.damaged).first->second;
    if (now_ < repair.retries_at) continue;
    if (repair.least == 0) repair.least = r.applied;
    const auto index = replica_->copy_for_repair(repair.least);
    if (!index) continue;
    repair = {0, instant::max()};
    ports_.peer_connections.port().send_file(node, replica_->offered_state() / storage::data_file_name, "state",
                                             [post = ports_.post, offer = repair_offer{r.damaged, *index}](const std::string& error) {
                                               post(input::repair_sent{offer, error.empty()});
                                             });
  }
  repairs_ = std::move(going_on);
}

void shard_machine::take(input::repair_sent& s) {
  constexpr std::chrono::seconds repaired_within{5};
  if (const auto found = repairs_.find(s.offer.who); found != repairs_.end()) found->second.retries_at = now_ + repaired_within;
  const auto& node = peers_.name_of(s.offer.who);
  s.has_arrived ? void(send(node, repair_channel, encode(s.offer))) : yield_to_relay_of(node);
}

bool shard_machine::asks_for_repair() const {
  const auto& signs = ports_.fitness.signs_of(settings_.placement.shard);
  return replica_->is_damaged() && !repair_offer_ && !signs.is_unrepairable && !signs.awaits_snapshot;
}

// Actors that are stopping still write to the current state.
void shard_machine::repair() {
  if (!repair_offer_ || has_actors_ || replica_->applied() < repair_offer_->index) return;
  const auto offer = *repair_offer_;
  const auto raft = replica_->agreement().status();
  const bool is_wanted = offer.who == replica_->id() && replica_->is_damaged() && raft.as != role::leader;
  const auto mended = is_wanted ? replica_->mend(settings_.replica.directory / "incoming", offer.index) : mend_result::no_copy;
  if (mended == mend_result::under_way) return;
  repair_offer_.reset();
  if (mended == mend_result::impossible) unrepaired_in_term_ = raft.term;
  if (mended != mend_result::intact || !replica_.repair(offer.index)) return;
  ++status_.view.rebuilds;
  comparison_.forget();
}

bool shard_machine::is_fitter(const std::string& node, const std::string& than) const {
  return ports_.fitness.view()->is_fitter(node, than, shard_bits{1} << settings_.placement.shard);
}

std::optional<defect> shard_machine::defect_of(const std::string& node) const {
  return ports_.fitness.view()->defect_of(node, shard_bits{1} << settings_.placement.shard);
}

// A slow leader is still correct. So it is better than an election, a drained leader, or one with another declaration.
bool shard_machine::must_give_way(const std::string& node, const std::string& to) const {
  return is_fitter(to, node) && defect_of(node) > defect::slow_disk;
}

bool shard_machine::has_fitter_voter() const {
  if (defect_of(settings_.node) == defect::stalled) return false;  // this replica runs again, so the view is outdated
  const auto& view = status_.view;
  return std::ranges::any_of(view.nodes, [&](const auto& n) { return view.is_voter(n.first) && is_fitter(n.first, settings_.node); });
}

std::vector<replica_id> shard_machine::fitter_candidates() const {
  auto all = has_fitter_voter() ? candidates() : std::vector<replica_id>();
  std::erase_if(all, [this](replica_id id) {
    const auto& node = peers_.name_of(id);
    return !(peers_.declaration_of(node) == settings_.declaration ? is_fitter(node, settings_.node) : must_give_way(settings_.node, node));
  });
  return all;
}

}  // namespace crema::cluster
