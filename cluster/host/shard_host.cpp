#include "cluster/host/shard_host.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "core/base/process/wake_batch.hpp"
#include "storage/tables/format.hpp"

namespace crema::cluster {

namespace {

storage::superseded lost_leadership() { return storage::superseded("This node is no longer the leader; another node takes over."); }

}  // namespace

shard_host::shard_host(host_dependencies parts)
    : parts_(std::move(parts)),
      machine_loop_(env_.make_loop(loop_kind::replica, [this] { return step_machine(); })),
      runner_loop_(env_.make_loop(loop_kind::waiting, [this] { return step_runner(); })),
      readers_(parts_.seed, std::bind_front(&shard_host::ask_for_read_index, this), parts_.is_one_of_several),
      machine_(parts_, machine_ports()),
      runner_(runner_ports()) {
  const auto transmit = [this](const std::string& node, const actors::request_envelope& e) {
    return send(node, channel_of(e.header.kind), e.encode());
  };
  route_.connect({.send = transmit,
                  .has_replica = &readers_.has_replica,
                  .now_ms = [this] { return to_ms(env_.now()); },
                  .has_ended = [this](const std::string& node) { return is_running_ && peer_connections_.port().has_ended(node); }});
  endpoint_.handle<read_index_request>([this](shard_id, const auto& request, const auto& respond) { serve_read_index(request, respond); });
  endpoint_.handle<shutdown_notice>([this](shard_id, const shutdown_notice& notice, const auto& respond) {
    post(input::leader_stopping{notice.term});  // queued before the disconnect, so the machine knows that the disconnect is planned
    respond({});
  });
}

shard_host::~shard_host() {
  stop();
  route_.connect({});
}

shard_machine::ports shard_host::machine_ports() {
  const auto tick_facade = [this] {
    route_.tick();
    facade_.requests->tick();
    facade_.faults->tick();
    if (facade_.reader) facade_.reader->tick();
  };
  return {.peer_connections = peer_connections_,
          .requests = endpoint_,
          .readers = readers_,
          .node_health = *parts_.node_health,
          .commits = *this,
          .post = lifetime_guard_.guard([this](input::any what) { post(std::move(what)); }),
          .wake = [loop = machine_loop_] { loop->wake(); },
          .publish = [this](const shard_status& s) { publish(s); },
          .tick_facade = tick_facade,
          .on_loss = [this](const std::string& node) { route_.on_connection_lost(node); },
          .usage = [this] { return env_.usage(parts_.replica.directory); }};
}

actor_runner::ports shard_host::runner_ports() {
  const auto start = [this] {
    set_actors_failure({});
    return parts_.start_actors(state(), [this](const std::string& why) { set_actors_failure(why); });
  };
  return {start, [this](std::uint64_t leadership_version) { post(input::actors_ended{leadership_version}); },
          [this](std::uint64_t leadership_version, const std::string& why) {
            post(input::actors_failed{leadership_version, why});
          }};
}

node_health_monitor::ports shard_host::monitor_ports() {
  return {.nodes = [this] { return nodes().size(); },
          .reachable = [this] { return reachable(); },
          .duplicates = [this] { return peer_connections_.port().rejected().duplicates; },
          .is_ready = parts_.is_node_ready,
          .send = [this](const std::string& node, const std::string& report) { send(node, node_health_channel, report); }};
}

void shard_host::start(receivers facade, telemetry::metrics& metrics) {
  assert_that(!is_running_, "a host opens its peer transport once");
  facade_ = std::move(facade);
  transport_events events;
  events.message = lifetime_guard_.guard([this](const std::string& node, std::uint32_t channel, std::string m) {
    receive({node, channel, std::move(m)});
  });
  events.unreachable = lifetime_guard_.guard([this](const std::string& node) { post(input::peer_disconnected{node}); });
  events.file =
      lifetime_guard_.guard([this](const std::string&, const std::filesystem::path& file) { post(input::snapshot_arrived{file}); });
  peer_connections_.open(parts_.node, parts_.connect(std::move(events)));
  machine_.start(env_.now());
  metrics_ = &metrics;
  show_metrics();
  is_running_ = true;
  if (parts_.placement.shard == 0 && !parts_.is_standalone) parts_.node_health->start(monitor_ports());
  machine_loop_->wake();
}

void shard_host::leave() {
  if (is_running_ && !is_leaving_.test_and_set()) post(input::leave{[this] { end_leaving(); }});
}

void shard_host::end_leaving() {
  if (!is_left_set_.test_and_set()) has_left_.set_value();
}

void shard_host::await_departure() {
  leave();
  if (is_running_) env_.wait(left_, environment::no_limit);
}

void shard_host::stop() {
  await_departure();
  if (parts_.placement.shard == 0) parts_.node_health->stop();
  runner_loop_->stop();
  machine_loop_->stop();
  lifetime_guard_.close();
  endpoint_.close();
  is_running_ = leads_alone_ = false;
  if (metrics_ == nullptr) return;
  std::exchange(metrics_, nullptr)->remove_refresh(metrics_refresh_);
  facade_.forwarder->stop_serving();
  route_.set_leader({});
  runner_.end(*facade_.forwarder);  // the actors are still running if the state machine has failed
  if (facade_.reader) facade_.reader->stop();
}

instant shard_host::step_machine() try {
  if (!is_running_ || machine_.awaits_disk()) return event_loop::when_woken;
  unique_lock lock(mutex_);
  auto inputs = std::exchange(inputs_, {});
  lock.unlock();
  const auto now = env_.now();
  flags_.busy_since = now;
  const auto next = machine_.step(std::move(inputs), now);
  if (machine_.awaits_disk()) return event_loop::when_woken;
  flags_.busy_since = node_health_monitor::replica_state_flags::idle;
  return next;
} catch (const std::exception& e) {
  fail(e.what());
  return event_loop::when_woken;
}

// Handles a fatal error of the state machine. The machine takes no more steps, so every caller that waits for it is released. A program
// that embeds the node can then stop the node and keep running.
void shard_host::fail(const std::string& why) {
  is_running_ = leads_alone_ = false;
  readers_.lease_until_ms = 0;
  readers_.has_replica = false;
  parts_.on_failure(why);
  unique_lock lock(mutex_);
  machine_failure_ = why;
  const auto wake = std::exchange(wake_journal_, nullptr);
  lock.unlock();
  if (wake) wake();
  end_leaving();
}

instant shard_host::step_runner() {
  unique_lock lock(mutex_);
  const auto [lead, version, failure] = std::tuple(status_.lead, status_.leadership_version, actors_failure_);
  lock.unlock();
  const bool had_leader = facade_.requests->has_leader();
  const auto next = runner_.step(*facade_.forwarder, lead, version, failure, env_.now());
  if (had_leader != facade_.requests->has_leader()) readers_.subscribers.wake();
  return next;
}

void shard_host::post(input::any what, bool is_urgent) {
  // Inputs pile up while the disk hangs. Beyond this limit, messages from other nodes are dropped, which the protocols tolerate.
  constexpr std::size_t inputs_max = 10'000;
  unique_lock lock(mutex_);
  if (inputs_.size() >= inputs_max &&
      (std::holds_alternative<input::message>(what) || std::holds_alternative<input::read_index_wanted>(what)))
    return;
  inputs_.push_back(std::move(what));
  lock.unlock();
  if (is_urgent) machine_loop_->wake();
}

// Requests are routed to Raft's leader even if that leader's actors are not running yet, because it can already answer read index requests.
// Other requests wait there until the actors have started.
void shard_host::update_route(const shard_status& status) {
  using enum actors::availability;
  route_.set_availability(status.is_down ? down : status.is_restarting ? restarting : up);
  const auto& raft = status.view.raft;
  const auto& leader = raft.current_role == role::leader ? parts_.node : status.lead.node;
  if (status.lead.term == routed_leader_.term && leader == routed_leader_.node) return;
  routed_leader_ = {status.lead.term, leader};
  route_.set_leader(routed_leader_);
  readers_.subscribers.wake();  // a merged event stream must notice when a shard loses its leader, to stop waiting for it
}

void shard_host::publish(const shard_status& status) {
  const bool was_down = is_down();
  update_route(status);
  unique_lock lock(mutex_);
  const bool has_advanced = status.view.applied != status_.view.applied,
             has_other_lead = status.leadership_version != status_.leadership_version;
  // Applying entries on the leader never changes the timeline id (which identifies the history since the last restore). Only a snapshot or
  // metadata from a leader can change it.
  const bool may_have_other_timeline = has_other_lead || status.revision != status_.revision || (has_advanced && !status.lead.is_here);
  status_.update(status);
  if (may_have_other_timeline) ++timeline_revision_;
  leads_alone_ = status.lead.is_here && status.view.configuration.voters.size() == 1 && status.view.configuration.voters_outgoing.empty();
  lock.unlock();
  if (has_advanced || was_down != status.is_down) readers_.subscribers.wake();
  if (has_advanced) passive_listeners_.wake();
  if (has_other_lead) runner_loop_->wake();
}

void shard_host::set_actors_failure(const std::string& why) {
  unique_lock lock(mutex_);
  actors_failure_ = why;
  lock.unlock();
  runner_loop_->wake();
}

// Runs on the transport thread.
void shard_host::receive(input::message m) try {
  if (!is_running_) return;
  if (m.channel == relay_channel) {
    const auto r = decode<relayed_message>(m.bytes);
    if (r.to != parts_.node) return (void)peer_connections_.port().send(r.to, relay_channel, std::move(m.bytes));
    peer_connections_.port().note_relayed_message(r.from);
    m = {r.from, r.channel, std::string(r.payload)};
  }
  if (m.channel == request_channel || m.channel == bulk_request_channel || m.channel == shard_request_channel)
    return route_.receive(m.node, actors::request_envelope::decode(m.bytes));
  if (m.channel == node_health_channel) return parts_.node_health->receive(m.node, m.bytes);
  const bool is_urgent = m.channel != report_channel;
  post(std::move(m), is_urgent);
} catch (const decode_error& e) { log_undecodable(m.node, e); }

actors::request_handle shard_host::ask_for_read_index(std::uint64_t request_id) {
  return endpoint_.request(parts_.placement.shard, read_index_request{request_id}, "a linearizable read",
                           [this, request_id](const read_index_response& r) {
                             if (!is_confirmed()) confirm();
                             readers_.reads.answer(request_id, r.index);
                             readers_.reads.advance(env_.now());
                           });
}

// Answers a request for a read index directly if this leader holds the lease. Otherwise the request goes to the state machine, which asks a
// majority. A request from a node that is not a voter also goes to the state machine, because that node must receive the shard's metadata
// first.
void shard_host::serve_read_index(const read_index_request& request, const actors::responder<read_index_response>& respond) {
  const auto& node = respond.origin().node;
  // A request from this node cannot be answered here, because the calling thread holds the mutex of `readers_.reads`. Only store the
  // request's id for the state machine. The machine passes Raft's answer directly to the waiting reads, so `respond` is not used.
  if (!node) {
    readers_.pending_read_request = request.request_id;
    if (!readers_.is_advancing) machine_loop_->wake();
    return;
  }
  if (!is_confirmed()) return respond.decline();
  unique_lock lock(mutex_);
  const bool is_voter = status_.view.is_voter(*node);
  lock.unlock();
  if (is_voter && readers_.use_lease(to_ms(env_.now()))) return respond({readers_.readable_up_to});
  post(input::read_index_wanted{respond});
}

std::unique_ptr<subscription> shard_host::subscribe(std::function<void()> wake) {
  const bool is_first = readers_.subscribers.empty();
  auto added = readers_.subscribers.add(std::move(wake));
  if (is_first && !has_replica()) machine_loop_->wake();  // so that the leader is asked to report each commit to this node
  return added;
}

void shard_host::confirm() {
  readers_.unconfirmed.confirm();
  machine_loop_->wake();
}

// After the node has started, reads also wait until the other shards have confirmed that this shard's data were not reverted to an older
// state. Only reads on a leader ever wait for that. On a follower, the read index from the leader counts as the confirmation.
void shard_host::await_linearizable(read_handler resume) {
  if (!is_confirmed())
    resume = [this, next = std::move(resume)](std::optional<rejection> why) {
      why ? next(std::move(why)) : readers_.unconfirmed.add(next, env_.now());
    };
  if (leads_alone_ || readers_.use_lease(to_ms(env_.now()))) return resume(std::nullopt);
  readers_.reads.gather(std::move(resume));
  const auto ask = [this] {
    const auto now = env_.now();
    readers_.reads.close(now, to_ms(now));
    readers_.reads.advance(now);
  };
  process::wake_batch::wake(&readers_, lifetime_guard_.guard(ask));
}

std::int64_t shard_host::lag_ms() noexcept {
  readers_.is_age_wanted = true;
  const auto current_at_ms = readers_.reads.current_at_ms();
  return current_at_ms < 0 ? unknown_lag_ms : to_ms(env_.now()) - current_at_ms;
}

// Registers `wake` to be called if the state machine fails. Throws storage_error if the machine has already failed.
void shard_host::wake_on_failure(storage::waker wake) {
  const lock_guard lock(mutex_);
  if (!machine_failure_.empty()) throw storage::storage_error(storage::storage_errc::io, machine_failure_);
  wake_journal_ = std::move(wake);
}

void shard_host::commit(std::string_view changes) {
  const awaited_value<proposal_result> result;
  const auto end = [has_ended = std::make_shared<std::atomic_flag>(), tell = result.handler()](proposal_result r) {
    if (!has_ended->test_and_set()) tell(r);
  };
  wake_on_failure([end] { end(proposal_result::unknown); });
  post(input::proposal{std::string(changes), runner_.term(), end});
  if (result.wait(env_, environment::no_limit) != proposal_result::committed) throw lost_leadership();
}

bool shard_host::try_commit(std::string_view changes, const storage::waker& wake) {
  const auto propose = [&](std::function<void(progress)> end) {
    post(input::proposal{std::string(changes), runner_.term(), [end = std::move(end)](proposal_result r) {
                           end(r == proposal_result::committed ? progress::succeeded : progress::failed);
                         }});
  };
  return poll_request(propose, wake);
}

// If no majority answers, the next call asks again. That cannot go on forever, because a leader without a majority steps down.
bool shard_host::confirm_leadership(const storage::waker& wake) {
  if (request_ == progress::none && leads_alone_) return true;
  const auto ask = [this](std::function<void(progress)> end) {
    post(input::leadership_check{runner_.term(), [end = std::move(end)](std::optional<bool> leads) {
                                   end(!leads ? progress::none : *leads ? progress::succeeded : progress::failed);
                                 }});
  };
  return poll_request(ask, wake);
}

bool shard_host::poll_request(const std::function<void(std::function<void(progress)>)>& begin, const storage::waker& wake) {
  const auto found = request_.load();
  wake_on_failure(found == progress::none || found == progress::waiting ? wake : nullptr);
  if (found == progress::waiting) return false;
  request_ = found == progress::none ? progress::waiting : progress::none;
  if (found == progress::failed) throw lost_leadership();
  if (found == progress::succeeded) return true;
  begin([this, wake](progress reached) {
    request_ = reached;
    wake();
  });
  return false;
}

cluster_view shard_host::view() const {
  unique_lock lock(mutex_);
  auto view = status_.view;
  lock.unlock();
  for (const auto& l : peer_connections_.port().state()) view.peer_connections[l.node] = l;
  view.node_health = *parts_.node_health->view();
  view.is_stale = flags_.is_stalled(env_.now());
  if (view.is_stale) {
    view.raft.leader = 0;
    view.raft.current_role = role::follower;
    view.reports.clear();
  }
  return view;
}

std::uint64_t shard_host::applied() const {
  const lock_guard lock(mutex_);
  return status_.view.applied;
}

nlohmann::json shard_host::status() const { return show(view()); }

std::vector<condition> shard_host::conditions(const system_declaration& system) const { return conditions_of(view(), system, is_down()); }

std::vector<std::string> shard_host::nodes() const {
  std::vector<std::string> all;
  const lock_guard lock(mutex_);
  for (const auto& [name, row] : status_.view.nodes) all.push_back(name);
  return all;
}

std::string shard_host::unpurged_node(std::uint64_t purge) const {
  const lock_guard lock(mutex_);
  const auto& known = status_.view;
  for (const auto& [name, row] : known.nodes) {
    const auto report = known.reports.find(name);
    if (is_member(known.configuration, row.replica) && (report == known.reports.end() || report->second.purged < purge)) return name;
  }
  return {};
}

bool shard_host::takes_requests() const {
  if (!parts_.is_standalone && (flags_.is_stalled(env_.now()) || parts_.node_health->view()->defers_to_healthier_node())) return false;
  const lock_guard lock(mutex_);
  return status_.takes_requests;
}

bool shard_host::leads() const {
  const lock_guard lock(mutex_);
  return status_.lead.is_here && status_.lead.term == runner_.term();
}

bool shard_host::has_cluster() const {
  const lock_guard lock(mutex_);
  return status_.has_cluster;
}

bool shard_host::knows_leader() const {
  const lock_guard lock(mutex_);
  return status_.view.raft.leader != 0;
}

std::string shard_host::timeline() const {
  if (auto own = storage::find_timeline(readers_.state)) return std::move(*own);
  const lock_guard lock(mutex_);
  return status_.reported_timeline;
}

void shard_host::show_metrics() {
  auto& m = *metrics_;
  metrics_refresh_ =
      m.add_refresh([this, leads = m.make_gauge("crema_cluster_leads", "1 while this node is the leader of the shard"),
                     term = m.make_gauge("crema_cluster_term", "Current Raft term; increases with each failover"),
                     applied = m.make_gauge("crema_cluster_applied", "Index of the last log entry that this node applied"),
                     load = m.make_gauge("crema_cluster_load", "CPU usage of this node, as a fraction of its cores"),
                     nodes = m.make_gauge("crema_cluster_nodes", "Cluster members known to this node"),
                     rebuilds = m.make_counter("crema_cluster_rebuilds_total",
                                               "Damaged replicas that this node has set aside, to receive a snapshot from the leader"),
                     counted = std::uint64_t{0}, up = m.make_gauge("crema_cluster_peers_up", "Peers that this node can reach")]() mutable {
        auto v = view();
        rebuilds.add(static_cast<double>(v.rebuilds - std::exchange(counted, v.rebuilds)));
        up.set(static_cast<double>(std::ranges::count_if(v.peer_connections, [](const auto& l) { return l.second.up; })));
        leads.set(v.raft.current_role == role::leader ? 1 : 0);
        nodes.set(static_cast<double>(v.nodes.size()));
        term.set(static_cast<double>(v.raft.term));
        applied.set(static_cast<double>(v.applied));
        load.set(static_cast<double>(v.reports[v.node].load_permille) / 1000);
      });
}

}  // namespace crema::cluster
