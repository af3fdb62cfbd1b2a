#include "cluster/facade/cluster_facade.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "actors/reports/reports.hpp"
#include "cluster/facade/reopening_state.hpp"
#include "core/operations/operations.hpp"
#include "core/queries/read_sources.hpp"
#include "core/reports/health_report.hpp"

namespace crema::cluster {

namespace {

// Returns the dependencies for node_faults. A fault may target any member of the cluster, this node, or any reachable node. The member list
// alone would not be enough: a node without a replica gets that list from the leader, and faults must also work while there is no leader.
node_faults::parts fault_dependencies_of(const facade_dependencies& facade) {
  auto parts = facade.faults;
  parts.nodes = [&facade] {
    std::set<std::string> all{facade.node};
    for (const auto& some : {facade.faults.nodes(), facade.host.reachable()}) all.insert(some.begin(), some.end());
    return std::vector(all.begin(), all.end());
  };
  return parts;
}

}  // namespace

cluster_facade::cluster_facade(facade_dependencies parts)
    : parts_(std::move(parts)),
      forwarder_(std::make_shared<command_forwarder>(parts_.system, parts_.time, parts_.requests, parts_.shard)),
      requests_(std::make_shared<node_requests>(
          node_requests::parts{parts_.requests, parts_.shard, [forwarder = forwarder_] { return forwarder->leader().node; },
                               [&host = parts_.host] { return host.reachable(); }, [&host = parts_.host] { return host.is_only_node(); }})),
      faults_(std::make_shared<node_faults>(fault_dependencies_of(parts_), parts_.requests, parts_.shard)),
      views_({*this,
              parts_.queries,
              parts_.requests,
              {parts_.shard, parts_.shards},
              parts_.query_time_limit,
              [this] { return forwarder_->leader().here; }}),
      imports_(parts_.requests, parts_.shard, parts_.query_time_limit, [this] { return forwarder_->leader().here; }) {}

void cluster_facade::await_view(const query_scope& reads, shard_mask /*missing*/, bool accepts_older_data,
                                std::function<void(result<shard_mask>)> go) {
  const auto* const view = stored_view(parts_.system, *reads.collection);
  if (view == nullptr) return go(shard_mask());
  views_.await({view->index}, [accepts_older_data, go = std::move(go)](const result<view_freshness>& is) {
    if (!is && !(accepts_older_data && is.why().kind == rejection_kind::overloaded)) return go(is.why());
    go(shard_mask().set(0, !is));
  });
}

void cluster_facade::open_state(state_request wanted, state_handler done) {
  const auto port_of = [this](const shard_pins& pins) {
    return pins.front() ? state_ptr(pins.front()) : state_ptr(state_ptr(), this);  // a system may have no collection
  };
  open_reopening_state({*this, {parts_.reader}}, std::move(wanted), port_of, std::move(done));
}

// A node without a replica does not ask the leader for events beyond the last sequence that the leader has reported. It returns an empty
// page instead, and wakes its subscribers when the leader reports new events.
event_page cluster_facade::events(const event_query& query) const {
  if (is_remote()) parts_.host.record_poll();
  if (is_remote() && query.from >= next_offset()) return {{}, query.from, true, false, nullptr};
  return parts_.queries.events(query, is_remote() && query.id ? parts_.reader->history() : storage::record_source());
}

std::uint64_t cluster_facade::next_offset() const try {
  return is_remote() ? parts_.host.reported_next_sequence() : parts_.queries.next_offset();
  // The local replica was removed right after is_remote() was checked. So the query went to the leader, which did not respond.
} catch (const query_rejected&) { return parts_.host.reported_next_sequence(); }

std::string_view cluster_facade::timeline() const noexcept {
  const lock_guard lock(timeline_mutex_);
  const auto revision = parts_.host.timeline_revision();
  if (timeline_revision_ == revision && !timeline_.empty()) return timeline_;
  try {
    // A timeline is the shard's history since its last restore. Accept only a timeline id that was not seen before, because a shard never
    // returns to an earlier timeline. A node that has just lost its replica may report an earlier id, or an empty id.
    if (const auto [found, is_new] = timelines_.insert(parts_.host.timeline()); is_new && !found->empty()) timeline_ = *found;
    timeline_revision_ = revision;
  } catch (const storage::storage_error&) {}  // keep the cached timeline; the replica itself reports the storage error
  return timeline_;
}

rejection cluster_facade::not_leader_rejection() const {
  const auto leader = forwarder_->leader().node;
  if (leader.empty())
    return rejection::stopped("Only the shard's leader can handle this request, and the shard has no leader now. Try again.");
  return rejection::stopped("Only the shard's leader can handle this request. Send it to the node '" + leader + "'.");
}

// The node is ready if it can serve requests, either itself or by forwarding them. It stays ready during a change of leader: requests then
// wait on every node, so a load balancer would gain nothing by choosing another node.
bool cluster_facade::ready() const noexcept {
  if (!parts_.host.takes_requests()) return false;
  const auto leader = forwarder_->leader();
  return leader.here
             ? leader.here->ready()
             : !leader.node.empty() || (forwarder_->has_had_leader() && parts_.host.knows_leader()) || forwarder_->has_just_lost_leader();
}

bool cluster_facade::live() const noexcept {
  const auto here = forwarder_->leader().here;
  return (!here || here->live()) && !faults_->is_zombie();
}

health_report cluster_facade::health() const {
  const auto here = forwarder_->leader().here;
  auto all = here ? here->health() : health_report();
  if (!here && !is_remote()) actors::add_builds_health(all, actors::readable_builds(parts_.queries.store()));
  if (!here && parts_.transport != nullptr)
    actors::add_services_health(all, parts_.system, *parts_.settings, *parts_.transport, is_remote() ? nullptr : &parts_.queries.store());
  if (parts_.is_standalone) return all;
  all.details["cluster"] = nlohmann::json::object();
  std::ranges::move(parts_.host.conditions(parts_.system), std::back_inserter(all.conditions));
  return all;
}

// The actors perform an operation, unless it concerns nodes, which they do not know.
void cluster_facade::perform(operations::any_call call) {
  if (const auto* const c = call.as<operations::add_fault>();
      c != nullptr && !parts_.is_standalone && faults_->is_node_fault(c->operation.fields)) {
    const auto added = faults_->add(c->operation.fields);
    return added ? c->done(reports::read<reports::fault>(*added)) : c->done(added.why());
  }
  const auto here = forwarder_->leader().here;
  if (!here) return call.reject(not_leader_rejection());
  if (auto* const c = call.as<operations::change_node>())
    return parts_.host.change_node(c->operation.name, c->operation.what, std::move(c->done));
  if (auto* const c = call.as<operations::list_actors>(); c != nullptr && !parts_.is_standalone)
    c->done = [node = parts_.node, done = std::move(c->done)](result<reports::active_actors> report) {
      if (report) {
        for (auto& actor : report->actors) actor.node = node;
        for (auto& step : report->stuck) step.node = node;
      }
      done(std::move(report));
    };
  here->perform(std::move(call));
}

}  // namespace crema::cluster
