#include "cluster/host/leadership/actor_permit.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/base/process/assertion.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::cluster {

namespace {

constexpr std::chrono::seconds deferral_max{10};  // the shard takes no command meanwhile

}  // namespace

void actor_permit::update(bool is_forming) {
  const bool is_here = transfers_.keeps_leadership() && !is_forming && shard_.readers.has_replica && !shard_.awaits_handover() &&
                       !defers_to_stored_declaration() && !withholds_actors();
  const bool is_transferring = !is_here && shard_.replica->is_ready_to_lead();
  if (!is_transferring) withholds_since_.reset();
  const auto term = shard_.view().agreement.term;
  const auto& node = is_here ? shard_.settings.node : shard_.leader_name();
  const auto& last = shard_.status().lead;
  if (last.term == term && last.is_here == is_here && last.is_transferring == is_transferring && (is_here || last.node == node)) return;
  assert_that(!is_here || term == shard_.raft().term, "actors belong to the term in which the local replica leads");
  shard_.set_leadership({term, node, is_here, is_transferring, is_transferring && transfers_.has_resigned()});
  changed_at_ = shard_.now;
  if (is_here) has_actors_ = true;
}

void actor_permit::receive(const input::actors_ended& e) {
  if (e.leadership_version == shard_.status().leadership_version) has_actors_ = false;
}

void actor_permit::receive(input::actors_failed f) {
  failure_ = std::move(f);
  failed_at_ = shard_.now;
  transfers_.end_backoff();
}

// Actors also fail when their commit is refused. The step that refused it has published the loss of leadership by now, however slow it was.
void actor_permit::check_failure() {
  if (!failure_) return;
  if (failure_->leadership_version != shard_.status().leadership_version) return failure_.reset();
  const bool awaits_rebuild = shard_.replica->is_damaged() && !ranking_.candidates().empty() && shard_.now - failed_at_ < deferral_max;
  if (!awaits_rebuild) throw std::runtime_error(failure_->why);
}

// Of a leader that is ready.
bool actor_permit::defers_to_stored_declaration() {
  if (const auto term = shard_.raft().term; std::exchange(deferring_term_, term) != term) defers_until_ = shard_.now + deferral_max;
  if (shard_.now >= defers_until_) return false;
  const auto stored = storage::stored_digest(*shard_.replica->state().read());
  bool is_awaited = false;
  std::vector<replica_id> alike;
  if (stored != 0 && shard_.settings.declaration != 0 && stored != shard_.settings.declaration)
    for (const auto& node : shard_.ports.peer_connections.reachable()) {
      if (!shard_.view().is_voter(node) || shard_.view().drained.contains(node) || ranking_.must_give_way(node, shard_.settings.node))
        continue;
      const auto declared = shard_.peers.declaration_of(node);
      is_awaited = is_awaited || declared.value_or(stored) == stored;
      if (const auto id = shard_.members.transfer_target(*shard_.replica, node, shard_.now); id && declared == stored) alike.push_back(*id);
    }
  if (!alike.empty() && !transfers_.is_under_way()) transfers_.begin(std::move(alike));
  if (!is_awaited) defers_until_ = shard_.now;
  return is_awaited;
}

// An unfit node is still elected if it has the longest log. New actors would adopt its clock at once, and fire timers by it. So they wait
// for the clock's confirmation and for a transfer, but not for long: neither may ever come.
bool actor_permit::withholds_actors() {
  constexpr std::chrono::seconds wait_max{3};
  if (shard_.status().lead.is_here && shard_.status().lead.term == shard_.view().agreement.term) return false;
  if (!withholds_since_) withholds_since_ = shard_.now;
  if (shard_.now - *withholds_since_ >= wait_max) return false;
  const auto view = shard_.ports.fitness.view();
  const auto has_wrong_clock = [this](const auto& r) { return ranking_.defect_of(r.first) == defect::wrong_clock; };
  if (view->reports.size() > 1 && std::ranges::all_of(view->reports, has_wrong_clock)) return false;  // there is nothing to wait for
  return !shard_.ports.fitness.is_clock_confirmed() ||
         (ranking_.defect_of(shard_.settings.node) > defect::slow_disk && !ranking_.fitter_candidates().empty());
}

}  // namespace crema::cluster
