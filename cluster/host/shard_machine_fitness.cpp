// The fitness rule (cluster/fitness/fitness_view.hpp), applied to one shard.
#include <algorithm>
#include <utility>

#include "cluster/host/shard_machine.hpp"

namespace crema::cluster {

// At each tick, because ticks are rare on a slow disk.
void shard_machine::apply_fitness() {
  auto& signs = ports_.fitness.signs_of(settings_.placement.shard);
  signs.is_full = !replica_->state().has_capacity();
  signs.is_damaged = replica_->is_damaged();
  signs.leads = replica_->is_ready_to_lead();
  const auto leader = leader_name();
  replica_.track_damage(!leader.empty() && defect_of(leader) < defect::damaged);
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

void shard_machine::rebuild_damaged() {
  const auto cannot_write = [this](const auto& r) {
    return r.second.damaged == 0 && status_.view.is_voter(r.first) && defect_of(r.first) >= defect::full_disk;
  };
  if (!keeps_leadership() || std::ranges::any_of(status_.view.reports, cannot_write)) return;
  for (const auto& [name, r] : status_.view.reports)
    if (r.damaged != 0) members_.remove_damaged(*replica_, r.damaged, now_);
}

bool shard_machine::is_fitter(const std::string& node, const std::string& than) const {
  return ports_.fitness.view()->is_fitter(node, than, shard_bits{1} << settings_.placement.shard);
}

defect shard_machine::defect_of(const std::string& node) const {
  return ports_.fitness.view()->defect_of(node, shard_bits{1} << settings_.placement.shard).value_or(defect::none);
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
