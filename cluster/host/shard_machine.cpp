#include "cluster/host/shard_machine.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

namespace crema::cluster {

namespace {

constexpr std::uint32_t heartbeat_ticks = 2;  // a follower starts an election after at least ten ticks without a heartbeat
constexpr std::int64_t node_heartbeat_ticks = heartbeat_interval / tick_interval;
constexpr std::int64_t maintenance_ticks = 2 * node_heartbeat_ticks;

template <class... Handlers>
struct input_handlers : Handlers... {
  using Handlers::operator()...;
};
template <class... Handlers>
input_handlers(Handlers...) -> input_handlers<Handlers...>;

}  // namespace

shard_machine::shard_machine(host_settings settings, ports p)
    : settings_(std::move(settings)), ports_(std::move(p)), shard_(settings_, ports_, wire_replica()) {}

replica_dependencies shard_machine::wire_replica() {
  auto r = settings_.replica;
  r.order = &ports_.commits;
  r.on_durable = ports_.wake;
  r.consensus.seed = settings_.seed;
  r.consensus.heartbeat_ticks = heartbeat_ticks;
  r.send = [this](const outgoing& o) { link_.send(o); };
  r.on_read = [this](const read_state& s) {
    reads_.answer(s);
    // With a single voter, no message from another voter will trigger the step that resumes the reads, so request that step here.
    if (shard_.replica->configuration().voters.size() == 1) needs_another_step_ = true;
  };
  r.on_applying = [this](std::uint64_t index) { shard_.readers.readable_up_to = index; };
  r.on_applied = [this](std::string_view changes) {
    pacing_.applied(changes.size(), shard_.replica->is_ready_to_lead());
    divergence_.on_applied(changes);
  };
  return r;
}

void shard_machine::start(instant now) {
  shard_.now = now;
  tick_ = now.time_since_epoch() / tick_interval;
  availability_.start();
  directory_.check_declaration();
  transport_cluster_id_ = shard_.replica.cluster_id();
  ports_.peer_connections.port().set_cluster(transport_cluster_id_);
  shard_.peers.start();
  directory_.update_nodes();
  publish();
}

instant shard_machine::step(std::vector<input::any> inputs, instant now) {
  shard_.now = now;
  shard_.replica->advance();  // first finish the Raft work that was waiting for a log sync

  const bool has_tick = now.time_since_epoch() / tick_interval > tick_;
  if (has_tick) pass_time();
  for (auto& one : inputs) handle(one);
  if (has_tick) tick();
  const bool announces = announcer_.has_unannounced_watch();
  if (announces) announcer_.announce(departure_.is_leaving_cluster());
  if (has_tick || announces || !inputs.empty()) shard_.replica->advance();
  link_.end_round();
  shard_.replica.update_readers();

  const bool has_proposed = bootstrapper_.await_first_voters(), transfers = transfers_.is_under_way();
  if (transfers) transfers_.advance(permit_.has_actors());
  if (transfers_.is_probed()) transfers_.answer_probe();
  if (reads_.advance() || has_proposed || transfers) shard_.replica->advance();

  publish();
  permit_.check_failure();
  metadata_.broadcast();
  if (departure_.has_begun() && !permit_.has_actors() && departure_.advance(!bootstrapper_.is_searching())) needs_another_step_ = true;

  is_asleep_ = may_sleep();
  const auto next_tick = tick_ + (is_asleep_ ? node_heartbeat_ticks - tick_ % node_heartbeat_ticks : 1);
  const auto due_at = std::min({instant(next_tick * tick_interval), pacing_.notices_due_at(), pacing_.metadata_due_at()});
  return std::exchange(needs_another_step_, false) ? now : due_at;
}

void shard_machine::handle(input::any& what) {
  const input_handlers handlers{[this](input::proposal& p) { shard_.replica->propose(p.changes, std::move(p.done), p.term); },
                                [this](input::message& m) { receive(m); },
                                [this](input::peer_disconnected& lost) {
                                  ports_.on_loss(lost.node);
                                  for (const auto id : shard_.peers.replicas_of(lost.node)) {
                                    shard_.replica->raft().report_unreachable(id);
                                    transfers_.drop(id);
                                  }
                                  directory_.update_routes();
                                },
                                [this](input::send_failed& f) { shard_.replica->raft().report_unreachable(f.to); },
                                [this](input::snapshot_arrived& s) { link_.keep_snapshot(s.file); },
                                [this](input::snapshot_sent& s) {
                                  if (s.offer.empty()) balancer_.yield_to_relay_of(shard_.peers.name_of(s.to));
                                  link_.finish_snapshot(std::move(s));
                                },
                                [this](input::repair_sent& s) {
                                  repair_.finish_copy(s);
                                  if (!s.has_arrived) balancer_.yield_to_relay_of(shard_.peers.name_of(s.offer.target));
                                },
                                [this](input::leadership_check& q) { reads_.check_leadership(std::move(q)); },
                                [this](input::read_index_wanted& w) { reads_.receive(w.respond); },
                                [this](input::leader_stopping& s) { availability_.expect_restart(s.term); },
                                [](input::quorum_reply& r) { r.resume(r.why); },
                                [this](input::change& c) { registrar_.change(std::move(c)); },
                                [this](input::step_down&) {
                                  if (transfers_.keeps_leadership()) transfers_.begin(ranking_.candidates());
                                },
                                [this](input::actors_ended& e) { permit_.receive(e); },
                                [this](input::actors_failed& f) { permit_.receive(std::move(f)); },
                                [this](input::leave& l) {
                                  departure_.begin(std::move(l.done));
                                  // Tell the other nodes that this node is stopping, before it gives up leadership. Otherwise, during an
                                  // upgrade, the next leader would delay its actors in order to transfer leadership back to this node,
                                  // which still runs the stored system definition.
                                  report();
                                  transfers_.resign();
                                }};
  std::visit(handlers, what);
}

void shard_machine::receive(const input::message& m) try {
  switch (m.channel) {
    case raft_channel: return link_.receive(m.node, m.bytes);
    case raft_with_state_channel: return link_.receive_offer(m.node, m.bytes, permit_.has_actors());
    case bootstrap_channel: {
      const auto received = decode<bootstrap_message>(m.bytes);
      loss_.observe(received);
      return bootstrapper_.receive(received);
    }
    case membership_channel: return registrar_.handle_announcement(decode<announcement>(m.bytes));
    case report_channel: return directory_.receive(m.node, decode<node_report>(m.bytes));
    case metadata_channel: return directory_.receive(decode<shard_metadata>(m.bytes));
    case reset_channel: return repair_.reset(decode<replica_reset>(m.bytes), permit_.has_actors());
    case repair_channel: return repair_.receive(decode<repair_offer>(m.bytes));
    case probe_channel: return transfers_.receive(decode<transfer_probe>(m.bytes));
    case probe_reply_channel: return transfers_.receive(decode<probe_reply>(m.bytes));
    default: throw decode_error("a message from another node names a channel that this version does not know");
  }
} catch (const decode_error& e) { log_undecodable(m.node, e); }

// Advances Raft's time by the ticks that have passed, but at most by the number that the machine planned to wait. That is one tick or, if
// the machine was asleep, the ticks until the node's next heartbeat. If the thread was delayed, the additional ticks are ignored, so that a
// local delay does not start an election.
void shard_machine::pass_time() {
  previous_tick_ = std::exchange(tick_, shard_.now.time_since_epoch() / tick_interval);
  const auto planned = is_asleep_ ? node_heartbeat_ticks - previous_tick_ % node_heartbeat_ticks : 1;
  quiescence_.pass_ticks(static_cast<std::uint32_t>(std::min(tick_ - previous_tick_, planned)));
}

void shard_machine::tick() {
  if (!permit_.has_actors()) repair_.advance();
  repair_.update_flags();
  shard_.replica->raft().defer_elections(ranking_.has_healthier_voter());
  balancer_.yield_to_healthier_node();
  transfers_.advance(permit_.has_actors());

  const bool is_quiescent = quiescence_.is_quiescent();
  if (!is_quiescent) shard_.replica->tick();
  const auto sent_before = link_.sent();
  shard_.replica->advance();
  const bool has_beaten =
      link_.sent() != sent_before || (is_quiescent && is_due(heartbeat_ticks)) || shard_.replica->configuration().voters.size() == 1;
  if (is_due(actors::shard_route::tick_interval / tick_interval)) ports_.tick_facade();

  // While searching for a cluster, each shard of each node sends messages to every other node. A system of microservices has many shards
  // and many nodes, so it searches less often.
  const bool is_split = !settings_.placement.microservice.empty() || settings_.placement.is_reserved;
  if (bootstrapper_.is_searching() && is_due(is_split ? maintenance_ticks : 2)) bootstrapper_.search(is_due(200));
  const bool is_leaving = departure_.is_leaving_cluster();
  if ((is_leaving || is_due(announcer_.only_needs_metadata() ? maintenance_ticks : 4)) && !(is_split && bootstrapper_.is_searching()))
    announcer_.announce(is_leaving);
  reads_.seek_confirmation();
  if (has_beaten) reads_.refresh_if(shard_.readers.is_lease_wanted);  // the lease renewal is sent together with the heartbeat
  if (is_due(is_asleep_ && is_quiescent ? 2 * maintenance_ticks : maintenance_ticks)) maintain();
}

void shard_machine::maintain() {
  directory_.check_declaration();
  directory_.reject_duplicate_name();
  directory_.reject_other_cluster();
  loss_.check(bootstrapper_);
  if (auto why = ports_.peer_connections.port().rejected().of_this_node; !why.empty()) throw std::invalid_argument(why);
  registrar_.prune();
  directory_.update_nodes();
  directory_.update_routes();
  report();
  balancer_.yield_to_added_microservice();
  balancer_.rebalance(permit_.changed_at());
  divergence_.compare(transfers_.keeps_leadership());
  repair_.send_copies(transfers_.keeps_leadership());
  shard_.replica->state().reclaim_space();
  shard_.replica.drop_unpurged_snapshot();
  reads_.refresh_if(shard_.readers.is_age_wanted);
}

void shard_machine::report() { directory_.report(comparison_.digest(), repair_.asks_for_repair(), departure_.has_begun()); }

void shard_machine::publish() {
  if (const auto cluster = shard_.replica.cluster_id(); std::exchange(transport_cluster_id_, cluster) != cluster)
    ports_.peer_connections.port().set_cluster(cluster);
  shard_.follow_log();
  availability_.update_readiness(bootstrapper_.is_forming());
  permit_.update(bootstrapper_.is_forming());
  const auto& lead = shard_.status().lead;
  const auto lease_until_ms = lead.is_here ? reads_.lease_until_ms(lead.term) : 0;
  safety_checks_.check({shard_.replica->id(), shard_.raft(), shard_.replica->applied(), lead.is_here, permit_.has_actors(),
                        lease_until_ms > to_ms(shard_.now), shard_.readers.has_replica});
  shard_.readers.lease_until_ms = lease_until_ms;
  quiescence_.update_flags();
  ports_.publish(shard_.status());
}

// Whether the machine may skip all ticks until the node's next heartbeat, because no part needs them.
bool shard_machine::may_sleep() const {
  // After a change of leader, the request layer needs ticks to retry the requests that were declined.
  constexpr std::chrono::seconds awake_after_new_leader{2};
  return shard_.now >= permit_.changed_at() + awake_after_new_leader && !bootstrapper_.is_searching() && !transfers_.is_probed() &&
         !repair_.has_offer() && !permit_.has_failure() && quiescence_.may_sleep();
}

}  // namespace crema::cluster
