#include "cluster/host/driver/published_status.hpp"

#include "cluster/host/context/membership.hpp"

namespace crema::cluster {

published_status::changes published_status::update(const shard_status& status) {
  const lock_guard lock(mutex_);
  const bool has_advanced = status.view.applied != status_.view.applied,
             has_other_lead = status.leadership_version != status_.leadership_version;
  // Applying entries on the leader never changes the timeline id (which identifies the history since the last restore). Only a snapshot or
  // metadata from a leader can change it.
  const bool may_have_other_timeline = has_other_lead || status.revision != status_.revision || (has_advanced && !status.lead.is_here);
  status_.update(status);
  if (may_have_other_timeline) ++timeline_revision_;
  leads_alone_ = status.lead.is_here && status.view.configuration.voters.size() == 1 && status.view.configuration.voters_outgoing.empty();
  return {has_advanced, has_other_lead};
}

std::pair<leadership_state, std::uint64_t> published_status::leadership() const {
  const lock_guard lock(mutex_);
  return {status_.lead, status_.leadership_version};
}

bool published_status::leads_in(std::uint64_t term) const {
  const lock_guard lock(mutex_);
  return status_.lead.is_here && status_.lead.term == term;
}

bool published_status::knows_leader() const {
  const lock_guard lock(mutex_);
  return status_.view.raft.leader != 0;
}

bool published_status::takes_requests() const {
  const lock_guard lock(mutex_);
  return status_.takes_requests;
}

bool published_status::has_cluster() const {
  const lock_guard lock(mutex_);
  return status_.has_cluster;
}

cluster_view published_status::view() const {
  const lock_guard lock(mutex_);
  return status_.view;
}

std::uint64_t published_status::applied() const {
  const lock_guard lock(mutex_);
  return status_.view.applied;
}

std::vector<std::string> published_status::nodes() const {
  std::vector<std::string> all;
  const lock_guard lock(mutex_);
  for (const auto& [name, row] : status_.view.nodes) all.push_back(name);
  return all;
}

bool published_status::is_only_node() const {
  const lock_guard lock(mutex_);
  const auto& view = status_.view;
  for (const auto& [name, row] : view.nodes)
    if (name != view.node && !view.drained.contains(name)) return false;
  return view.nodes.contains(view.node);
}

bool published_status::is_voter(const std::string& node) const {
  const lock_guard lock(mutex_);
  return status_.view.is_voter(node);
}

std::string published_status::unpurged_node(std::uint64_t purge) const {
  const lock_guard lock(mutex_);
  const auto& known = status_.view;
  for (const auto& [name, row] : known.nodes) {
    const auto report = known.reports.find(name);
    if (is_member(known.configuration, row.replica) && (report == known.reports.end() || report->second.purged < purge)) return name;
  }
  return {};
}

std::string published_status::reported_timeline() const {
  const lock_guard lock(mutex_);
  return status_.reported_timeline;
}

}  // namespace crema::cluster
