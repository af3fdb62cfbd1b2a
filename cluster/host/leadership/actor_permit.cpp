#include "cluster/host/leadership/actor_permit.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "core/base/process/assertion.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::cluster {

namespace {

// How long a leader waits for another node to take over; short, because the shard accepts no commands meanwhile.
constexpr std::chrono::seconds deferral_max{10};

}  // namespace

void actor_permit::update(bool is_forming) {
  const bool is_here = transfers_.keeps_leadership() && !is_forming && shard_.readers.has_replica && !shard_.awaits_handover() &&
                       !defers_to_stored_declaration() && !withholds_actors();
  const bool is_transferring = !is_here && shard_.replica->is_ready_to_lead();
  if (!is_transferring) withholds_since_.reset();
  const auto term = shard_.view().raft.term;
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

// A failure of the actors normally stops the node. But the actors also fail when the node loses its leadership, because their commit is
// then rejected. Such a failure is expected, and is ignored.
//
// `leadership_version` counts the changes of the leadership state. If it has changed since the failure's version, the failure is attributed
// to a loss of leadership. This test is reliable, because a loss of leadership is always published before this function runs.
void actor_permit::check_failure() {
  if (!failure_) return;
  if (failure_->leadership_version != shard_.status().leadership_version) return failure_.reset();
  const bool awaits_rebuild = shard_.replica->is_damaged() && !ranking_.candidates().empty() && shard_.now - failed_at_ < deferral_max;
  if (!awaits_rebuild) throw std::runtime_error(failure_->why);
}

// Whether this node should delay its actors during a rolling upgrade. That is the case if this node's system definition (declaration)
// differs from the definition in the shard's state, and a voter that still runs the stored definition may take over. This function also
// starts the leadership transfer to that voter. Call it only on a leader that is ready to lead.
bool actor_permit::defers_to_stored_declaration() {
  if (const auto term = shard_.raft().term; std::exchange(deferring_term_, term) != term) defers_until_ = shard_.now + deferral_max;
  if (shard_.now >= defers_until_) return false;
  const auto stored = storage::stored_digest(*shard_.replica->state().read());
  bool is_awaited = false;
  std::vector<replica_id> same_declaration;
  if (stored != 0 && shard_.settings.declaration != 0 && stored != shard_.settings.declaration)
    for (const auto& node : shard_.ports.peer_connections.reachable()) {
      if (!shard_.view().is_voter(node) || shard_.view().drained.contains(node) ||
          ranking_.must_transfer_leadership(node, shard_.settings.node))
        continue;
      const auto declared = shard_.peers.declaration_of(node);
      is_awaited = is_awaited || declared.value_or(stored) == stored;
      if (const auto id = shard_.members.transfer_target(*shard_.replica, node, shard_.now); id && declared == stored)
        same_declaration.push_back(*id);
    }
  if (!same_declaration.empty() && !transfers_.is_under_way()) transfers_.begin(std::move(same_declaration));
  if (!is_awaited) defers_until_ = shard_.now;
  return is_awaited;
}

// Whether this leader should delay its actors because it may be degraded. Raft elects even a degraded node if it has the longest log, and
// the actors would then fire timers by a clock that may be wrong. So the actors wait until other nodes confirm the clock, or until a
// healthier node takes over. The wait has a time limit.
bool actor_permit::withholds_actors() {
  constexpr std::chrono::seconds wait_max{3};
  if (shard_.status().lead.is_here && shard_.status().lead.term == shard_.view().raft.term) return false;
  if (!withholds_since_) withholds_since_ = shard_.now;
  if (shard_.now - *withholds_since_ >= wait_max) return false;
  const auto view = shard_.ports.node_health.view();
  const auto has_wrong_clock = [this](const auto& r) { return ranking_.defect_of(r.first) == defect::wrong_clock; };
  // If every node reports a wrong clock, no node can confirm this node's clock, so waiting cannot help.
  if (view->reports.size() > 1 && std::ranges::all_of(view->reports, has_wrong_clock)) return false;
  return !shard_.ports.node_health.is_clock_confirmed() ||
         (ranking_.defect_of(shard_.settings.node) > defect::slow_disk && !ranking_.healthier_candidates().empty());
}

}  // namespace crema::cluster
