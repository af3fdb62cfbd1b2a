#include "cluster/host/shard_host.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/process/assertion.hpp"
#include "storage/tables/format.hpp"

namespace crema::cluster {

namespace {

// Returns the id of the refresh function, which must be removed before `host` is destroyed.
int add_metrics_of(const shard_host& host, telemetry::metrics& m) {
  return m.add_refresh([&host, leads = m.make_gauge("crema_cluster_leads", "1 while this node is the leader of the shard"),
                        term = m.make_gauge("crema_cluster_term", "Current Raft term; increases with each failover"),
                        applied = m.make_gauge("crema_cluster_applied", "Index of the last log entry that this node applied"),
                        load = m.make_gauge("crema_cluster_load", "CPU usage of this node, as a fraction of its cores"),
                        nodes = m.make_gauge("crema_cluster_nodes", "Cluster members known to this node"),
                        rebuilds = m.make_counter("crema_cluster_rebuilds_total",
                                                  "Damaged replicas that this node has set aside, to receive a snapshot from the leader"),
                        counted = std::uint64_t{0},
                        up = m.make_gauge("crema_cluster_peers_up", "Peers that this node can reach")]() mutable {
    auto v = host.view();
    rebuilds.add(static_cast<double>(v.rebuilds - std::exchange(counted, v.rebuilds)));
    up.set(static_cast<double>(std::ranges::count_if(v.peer_connections, [](const auto& l) { return l.second.up; })));
    leads.set(v.raft.current_role == role::leader ? 1 : 0);
    nodes.set(static_cast<double>(v.nodes.size()));
    term.set(static_cast<double>(v.raft.term));
    applied.set(static_cast<double>(v.applied));
    load.set(static_cast<double>(v.reports[v.node].load_permille) / 1000);
  });
}

}  // namespace

shard_host::shard_host(host_dependencies parts)
    : parts_(std::move(parts)),
      machine_loop_(env_.make_loop(loop_kind::replica, [this] { return step_machine(); })),
      machine_(parts_, machine_ports()) {
  const auto transmit = [this](const std::string& node, const actors::request_envelope& e) {
    return send(node, channel_of(e.header.kind), e.encode());
  };
  route_.connect({.send = transmit,
                  .has_replica = &readers_.has_replica,
                  .now_ms = [this] { return to_ms(env_.now()); },
                  .has_ended = [this](const std::string& node) { return is_running_ && peer_connections_.port().has_ended(node); }});
  endpoint_.handle<read_index_request>([this](shard_id, const auto& request, const auto& respond) { reads_.serve(request, respond); });
  endpoint_.handle<shutdown_notice>([this](shard_id, const shutdown_notice& notice, const auto& respond) {
    inputs_.post(input::leader_stopping{notice.term});  // queued before the disconnect, so the machine knows that the disconnect is planned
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
          .commits = commits_,
          .post = lifetime_guard_.guard([this](input::any what) { inputs_.post(std::move(what)); }),
          .wake = [loop = machine_loop_] { loop->wake(); },
          .publish = [this](const shard_status& s) { publish(s); },
          .tick_facade = tick_facade,
          .on_loss = [this](const std::string& node) { route_.on_connection_lost(node); },
          .usage = [this] { return env_.usage(parts_.replica.directory); }};
}

node_health_monitor::ports shard_host::monitor_ports() {
  return {.nodes = [this] { return status_.nodes().size(); },
          .reachable = [this] { return reachable(); },
          .duplicates = [this] { return peer_connections_.port().rejected().duplicates; },
          .is_ready = parts_.is_node_ready,
          .send = [this](const std::string& node, const std::string& report) { send(node, node_health_channel, report); }};
}

void shard_host::start(receivers facade, telemetry::metrics& metrics) {
  assert_that(!is_running_, "a host opens its peer transport once");
  facade_ = std::move(facade);
  actors_.attach(*facade_.forwarder, *facade_.requests);
  transport_events events;
  events.message = lifetime_guard_.guard([this](const std::string& node, std::uint32_t channel, std::string m) {
    receive({node, channel, std::move(m)});
  });
  events.unreachable = lifetime_guard_.guard([this](const std::string& node) { inputs_.post(input::peer_disconnected{node}); });
  events.file =
      lifetime_guard_.guard([this](const std::string&, const std::filesystem::path& file) { inputs_.post(input::snapshot_arrived{file}); });
  peer_connections_.open(parts_.node, parts_.connect(std::move(events)));
  machine_.start(env_.now());
  metrics_ = &metrics;
  metrics_refresh_ = add_metrics_of(*this, metrics);
  is_running_ = true;
  if (parts_.placement.shard == 0 && !parts_.is_standalone) parts_.node_health->start(monitor_ports());
  machine_loop_->wake();
}

void shard_host::leave() {
  if (is_running_ && !is_leaving_.test_and_set()) inputs_.post(input::leave{[this] { end_leaving(); }});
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
  actors_.stop();
  machine_loop_->stop();
  lifetime_guard_.close();
  endpoint_.close();
  status_.on_machine_stopped();
  is_running_ = false;
  if (metrics_ == nullptr) return;
  std::exchange(metrics_, nullptr)->remove_refresh(metrics_refresh_);
  facade_.forwarder->stop_serving();
  route_.set_leader({});
  actors_.end_actors();  // the actors are still running if the state machine has failed
  if (facade_.reader) facade_.reader->stop();
}

instant shard_host::step_machine() try {
  if (!is_running_ || machine_.awaits_disk()) return event_loop::when_woken;
  auto inputs = inputs_.take();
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
  status_.on_machine_stopped();
  is_running_ = false;
  readers_.lease_until_ms = 0;
  readers_.has_replica = false;
  parts_.on_failure(why);
  commits_.fail(why);
  end_leaving();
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
  const auto [has_advanced, has_other_lead] = status_.update(status);
  if (has_advanced || was_down != status.is_down) readers_.subscribers.wake();
  if (has_advanced) passive_listeners_.wake();
  if (has_other_lead) actors_.wake();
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
  inputs_.post(std::move(m), is_urgent);
} catch (const decode_error& e) { log_undecodable(m.node, e); }

std::unique_ptr<subscription> shard_host::subscribe(std::function<void()> wake) {
  const bool is_first = readers_.subscribers.empty();
  auto added = readers_.subscribers.add(std::move(wake));
  if (is_first && !has_replica()) machine_loop_->wake();  // so that the leader is asked to report each commit to this node
  return added;
}

cluster_view shard_host::view() const {
  auto view = status_.view();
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

nlohmann::json shard_host::status() const { return show(view()); }

std::vector<condition> shard_host::conditions(const system_declaration& system) const { return conditions_of(view(), system, is_down()); }

bool shard_host::takes_requests() const {
  if (!parts_.is_standalone && (flags_.is_stalled(env_.now()) || parts_.node_health->view()->defers_to_healthier_node())) return false;
  return status_.takes_requests();
}

std::string shard_host::timeline() const {
  if (auto own = storage::find_timeline(readers_.state)) return std::move(*own);
  return status_.reported_timeline();
}

}  // namespace crema::cluster
