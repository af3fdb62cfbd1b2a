#include "cluster/host/repair/replica_repair.hpp"

#include <chrono>
#include <string>
#include <utility>

#include "storage/kv/directory/data_directory.hpp"

namespace crema::cluster {

void replica_repair::update_flags() {
  auto& flags = shard_.flags;
  flags.is_full = !shard_.replica->state().has_capacity();
  flags.is_damaged = shard_.replica->is_damaged();
  flags.leads = shard_.replica->is_ready_to_lead();
  const auto& leader = shard_.leader_name();
  const auto leaders_defect = ranking_.defect_of(leader);
  shard_.replica.track_damage(leaders_defect.value_or(defect::damaged) < defect::damaged);
  const bool has_damaged_leader = leaders_defect == defect::damaged;
  flags.is_unrepairable = flags.is_damaged && has_damaged_leader && unrepaired_in_term_ == shard_.raft().term;
  // A damaged leader sends no snapshots, so a replica that needs a snapshot stays behind and cannot serve any read. This replica's node
  // must then report a defect. Otherwise it would look like the healthiest node, although it cannot serve.
  const auto& view = shard_.view();
  const auto report = view.reports.find(leader);
  flags.awaits_snapshot = has_damaged_leader && has(shard_.replica->configuration().voters, shard_.replica->id()) &&
                          report != view.reports.end() && report->second.applied > shard_.replica->applied();
}

// A damaged replica keeps its vote and its log throughout the repair, so a repair never costs the shard its majority.
//
// The leader's state may be damaged too, in other rows. The replica that receives the copy then fills in those rows from its own data. Once
// that replica is intact, it becomes the leader, and repairs the other replicas.
void replica_repair::send_copies(bool leads) {
  std::map<replica_id, repair_progress> in_progress;
  for (const auto& [node, r] : shard_.view().reports) {
    if (!leads || r.damaged == shard_.replica->id() || !is_member(shard_.replica->configuration(), r.damaged)) continue;
    auto& repair = in_progress[r.damaged] = repairs_.try_emplace(r.damaged).first->second;
    if (shard_.now < repair.retries_at) continue;
    if (repair.least == 0) repair.least = r.applied;
    const auto index = shard_.replica->copy_for_repair(repair.least);
    if (!index) continue;
    repair = {0, instant::max()};
    shard_.ports.peer_connections.port().send_file(
        node, shard_.replica->offered_state() / storage::data_file_name, "state",
        [post = shard_.ports.post, offer = repair_offer{r.damaged, *index}](const std::string& error) {
          post(input::repair_sent{offer, error.empty()});
        });
  }
  repairs_ = std::move(in_progress);
}

void replica_repair::finish_copy(const input::repair_sent& s) {
  constexpr std::chrono::seconds repaired_within{5};
  if (const auto found = repairs_.find(s.offer.target); found != repairs_.end()) found->second.retries_at = shard_.now + repaired_within;
  if (s.has_arrived) shard_.send(shard_.peers.name_of(s.offer.target), repair_channel, encode(s.offer));
}

bool replica_repair::asks_for_repair() const {
  const auto& flags = shard_.flags;
  return shard_.replica->is_damaged() && !repair_offer_ && !flags.is_unrepairable && !flags.awaits_snapshot;
}

void replica_repair::advance() {
  if (!repair_offer_ || shard_.replica->applied() < repair_offer_->index) return;
  const auto offer = *repair_offer_;
  const auto raft = shard_.raft();
  const bool is_wanted = offer.target == shard_.replica->id() && shard_.replica->is_damaged() && raft.current_role != role::leader;
  const auto repaired =
      is_wanted ? shard_.replica->repair_copy(shard_.settings.replica.directory / "incoming", offer.index) : repair_result::no_copy;
  if (repaired == repair_result::under_way) return;
  repair_offer_.reset();
  if (repaired == repair_result::impossible) unrepaired_in_term_ = raft.term;
  if (repaired != repair_result::intact || !shard_.replica.repair(offer.index)) return;
  ++shard_.revise().view.rebuilds;
  comparison_.forget();
}

void replica_repair::reset(const replica_reset& r, bool has_actors) {
  if (r.target != shard_.replica->id() || shard_.raft().current_role == role::leader) return;
  if (r.why == replica_reset::reason::differs) return shard_.replica->mark_damaged();
  if (has_actors) return;  // stopping actors still write to the state; the leader will send the reset again
  if (shard_.replica->is_damaged()) ++shard_.revise().view.rebuilds;
  shard_.replica.renew(r.why);
  comparison_.forget();
}

}  // namespace crema::cluster
