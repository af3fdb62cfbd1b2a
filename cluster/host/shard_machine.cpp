#include "cluster/host/shard_machine.hpp"

#include <algorithm>
#include <utility>

#include "core/base/telemetry/log.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/directory/durable_file.hpp"

namespace crema::cluster {

namespace {

constexpr std::uint32_t heartbeat_ticks = 2;  // of the ten after which a follower gives up its leader
constexpr std::int64_t node_heartbeat_ticks = heartbeat_interval / shard_machine::tick_interval;
constexpr std::int64_t maintenance_ticks = 2 * node_heartbeat_ticks;

}  // namespace

shard_machine::shard_machine(host_settings settings, ports p)
    : settings_(std::move(settings)),
      ports_(std::move(p)),
      replica_(settings_, wire_replica(), ports_.readers),
      peers_(settings_, ports_.peer_connections),
      members_(settings_.placement) {
  status_.view.cluster = settings_.cluster;
  status_.view.node = settings_.node;
  if (settings_.is_one_of_several) status_.view.shard = settings_.placement.shard;
  status_.view.placement = settings_.placement;
  status_.view.shard_name = settings_.shard_name;
  if (replica_.cluster_id() == 0) bootstrap_.emplace(settings_.node, settings_.join);
}

replica_dependencies shard_machine::wire_replica() {
  auto r = settings_.replica;
  r.order = &ports_.commits;
  r.on_durable = ports_.wake;
  r.consensus.seed = settings_.seed;
  r.consensus.heartbeat_ticks = heartbeat_ticks;
  r.send = [this](const outgoing& o) { send_raft(o); };
  r.on_read = [this](const read_state& s) {
    lease_.answered(s.read);
    ports_.readers.reads.answer(s.read, s.index);
    if (replica_->who().voters.size() == 1)
      needs_another_step_ = true;  // no message of another voter begins the step that lets the reads go on
  };
  r.on_applying = [this](std::uint64_t index) { ports_.readers.readable_up_to = index; };
  r.on_applied = [this](std::string_view changes) {
    constexpr std::uint64_t catches_up_from = 100;  // entries behind: nobody waits for its digest
    pacing_.applied(changes.size(), replica_->is_ready_to_lead());
    if (!asks_for_digest(changes) || replica_->agreement().status().committed > replica_->applied() + catches_up_from) return;
    if (!comparison_.hash(*replica_->state().read())) replica_->mark_damaged();
  };
  return r;
}

void shard_machine::start(instant now) {
  now_ = started_at_ = now;
  tick_ = now.time_since_epoch() / tick_interval;
  check_declaration();
  ports_.peer_connections.port().set_cluster(replica_.cluster_id());
  peers_.start();
  update_nodes();
  publish();
}

instant shard_machine::step(std::vector<input::any> inputs, instant now) {
  now_ = now;
  replica_->advance();  // what waited for the disk goes first
  const bool has_tick = now.time_since_epoch() / tick_interval > tick_;
  if (has_tick) {
    previous_tick_ = std::exchange(tick_, now.time_since_epoch() / tick_interval);
    // Only ticks that were left out on purpose count: a thread that is late must not begin an election.
    const auto planned = is_asleep_ ? node_heartbeat_ticks - previous_tick_ % node_heartbeat_ticks : 1;
    is_quiescent_ = skip_ticks(static_cast<std::uint32_t>(std::min(tick_ - previous_tick_, planned)));
  }
  for (auto& one : inputs) std::visit([this](auto& i) { this->take(i); }, one);
  if (has_tick) tick();
  if (announced_watching_at_ + heartbeat_interval * 4 < now && replica_.leader_metadata() && is_watching()) announce();
  replica_->advance();
  pacing_.end_round();
  if (now >= pacing_.notices_due_at()) send_notices();
  replica_.update_readers();
  await_first_voters();
  advance_transfer();
  answer_probe();
  auto& readers = ports_.readers;
  const auto readable = readers.has_replica || (replica_->is_damaged() && !replica_.leader_metadata()) ? replica_->applied()
                        : replica_.leader_metadata()                                                   ? replica_.leader_metadata()->applied
                                                                                                       : 0;
  readers.reads.close(now, to_ms(now));
  if (status_.is_restarting) readers.reads.postpone_expiry(now);
  readers.reads.advance([this](std::uint64_t n) { return discover_leader(n); }, now, readable);
  replica_->advance();
  publish();
  check_actors();
  broadcast_metadata();
  advance_leaving();
  is_asleep_ = may_sleep();
  const auto next_tick = tick_ + (is_asleep_ ? node_heartbeat_ticks - tick_ % node_heartbeat_ticks : 1);
  const auto due_at = std::min({instant(next_tick * tick_interval), pacing_.notices_due_at(), pacing_.metadata_due_at()});
  return std::exchange(needs_another_step_, false) ? now : due_at;
}

void shard_machine::tick() {
  auto& readers = ports_.readers;
  const auto nobody_waits = [](const std::optional<rejection>&) {};
  repair();
  apply_fitness();
  advance_transfer();
  if (!is_quiescent_) replica_->tick();
  const auto sent_before = raft_messages_;
  replica_->advance();
  const bool has_beaten = raft_messages_ != sent_before || (is_quiescent_ && is_due(heartbeat_ticks)) || replica_->who().voters.size() == 1;
  if (is_due(2)) ports_.tick_facade();
  // Each shard of each node tells every other node. Microservices have many of both.
  const bool is_split = !settings_.placement.microservice.empty() || settings_.placement.is_spare;
  if (bootstrap_ && is_due(is_split ? maintenance_ticks : 2)) discover_cluster();
  if ((is_leaving_cluster() || is_due(only_needs_metadata() ? maintenance_ticks : 4)) && !(is_split && bootstrap_)) announce();
  if (has_beaten && readers.is_lease_wanted.exchange(false)) readers.reads.gather(nobody_waits);  // the question goes with the heartbeat
  if (is_due(is_asleep_ && is_quiescent_ ? 2 * maintenance_ticks : maintenance_ticks)) {
    check_declaration();
    refuse_duplicate_name();
    check_for_total_loss();
    if (auto why = ports_.peer_connections.port().refused().of_this_node; !why.empty()) throw std::invalid_argument(why);
    if (keeps_leadership()) members_.retire_replica(*replica_, now_);
    if (settings_.remove_after.count() > 0)
      members_.remove_silent(*replica_, peers_.reports(now_), settings_.join, settings_.remove_after, now_);
    update_nodes();
    update_routes();
    report();
    yield_to_added_microservice();
    rebalance_leadership();
    compare_states();
    send_repairs();
    replica_->state().reclaim_space();
    replica_.drop_unpurged_snapshot();
    if (readers.is_age_wanted.exchange(false)) readers.reads.gather(nobody_waits);
  }
}

void shard_machine::publish() {
  ports_.peer_connections.port().set_cluster(replica_.cluster_id());
  const auto& leader_metadata = replica_.leader_metadata();
  auto& view = status_.view;
  view.agreement = replica_.status(now_);
  view.applied = leader_metadata ? leader_metadata->applied : replica_->applied();
  view.who = leader_metadata ? leader_metadata->who : replica_->who();
  view.replicas = leader_metadata ? leader_metadata->replicas : settings_.placement.replicas;
  status_.takes_requests = takes_requests();
  status_.has_cluster = replica_.cluster_id() != 0;
  update_leadership();
  const auto lease_until_ms = status_.lead.is_here ? lease_.until_ms(view.agreement.term) : 0;
  invariants_.check({replica_->id(), replica_->agreement().status(), replica_->applied(), status_.lead.is_here, has_actors_,
                     lease_until_ms > to_ms(now_), ports_.readers.has_replica});
  ports_.readers.lease_until_ms = lease_until_ms;
  ports_.fitness.signs_of(settings_.placement.shard).idle_term = is_idle() ? replica_->agreement().status().term : 0;
  ports_.publish(status_);
}

std::string shard_machine::leader_name() const {
  const auto& name = peers_.name_of(replica_.status(now_).leader);
  return name == settings_.node ? std::string() : name;
}

void shard_machine::take(input::message& m) try {
  switch (m.channel) {
    case raft_channel: return on_raft(m.node, m.bytes, false);
    case raft_with_state_channel: return on_raft(m.node, m.bytes, true);
    case bootstrap_channel: return on_bootstrap(decode<bootstrap_message>(m.bytes));
    case membership_channel: return consider(decode<announcement>(m.bytes));
    case report_channel: return on_report(m.node, decode<node_report>(m.bytes));
    case reset_channel: return renew(decode<replica_reset>(m.bytes));
    case read_channel: return on_read(m.node, decode<std::uint64_t>(m.bytes));
    case metadata_channel: return on_metadata(decode<shard_metadata>(m.bytes));
    case repair_channel: repair_offer_ = decode<repair_offer>(m.bytes); return;
    case probe_channel: probe_ = decode<transfer_probe>(m.bytes); return;
    case stop_channel: return on_stop_notice(m.node, decode<stop_notice>(m.bytes));
    case probe_reply_channel:
      if (hand_over_) hand_over_->transfer.receive_response(decode<probe_reply>(m.bytes), now_);
      return;
    default: return ports_.to_facade(m);
  }
} catch (const decode_error& e) { log_undecodable(m.node, e); }

void shard_machine::take(input::peer_disconnected& l) {
  ports_.on_loss(l.node);
  for (const auto id : peers_.replicas_of(l.node)) {
    replica_->agreement().report_unreachable(id);
    if (hand_over_) hand_over_->transfer.drop(id);
  }
  update_routes();
}

void shard_machine::take(input::send_failed& f) { replica_->agreement().report_unreachable(f.to); }

void shard_machine::take(input::snapshot_arrived& s) {
  // After a change of the leader, a second snapshot can replace the first before that is taken. The first report then takes the second.
  if (!std::filesystem::exists(s.file)) return;
  const auto incoming = settings_.replica.directory / "incoming";
  storage::make_private_directories(incoming);
  storage::rename_durably(s.file, incoming / storage::data_file_name);
}

void shard_machine::take(input::snapshot_sent& s) {
  if (s.offer.empty()) yield_to_relay_of(peers_.name_of(s.to));
  replica_->report_snapshot(s.to, !s.offer.empty() && send(peers_.name_of(s.to), raft_with_state_channel, std::move(s.offer)));
}

void shard_machine::take(input::proposal& p) { replica_->propose(p.changes, std::move(p.done), p.term); }

void shard_machine::take(input::leadership_check& q) {
  ask_majority([this, q](const std::optional<rejection>& why) {
    const auto raft = replica_->agreement().status();
    const bool leads = raft.as == role::leader && raft.term == q.term;
    q.done(leads && why ? std::nullopt : std::optional(leads));
  });
}

void shard_machine::on_raft(const std::string& node, std::string_view message, bool with_state) {
  const auto e = decode<envelope>(message);
  peers_.learn(node, e.from);
  members_.hear(e.from.replica, now_);
  if (!with_state) return replica_->receive(e.payload);
  // Actors that are stopping still write to the current state. The leader will offer the snapshot again.
  if (has_actors_) return;
  // The received state replaces the current one at once, before another arrives, and with all readers excluded.
  const auto alone = ports_.readers.state.replacing();
  replica_->receive(e.payload, settings_.replica.directory / "incoming", e.snapshot);
  replica_->advance();
}

void shard_machine::send_raft(const outgoing& o) {
  ++raft_messages_;
  const auto to = o.what.to;
  const auto& node = peers_.name_of(to);
  if (node.empty()) return ports_.post(input::send_failed{to});
  auto bytes = encode(envelope{own_row(), o.what.snapshot, o.what.payload});
  if (o.state.empty() && pacing_.may_hold(o.what.payload.size())) return pacing_.hold({node, std::move(bytes)}, now_);
  send_notices();
  if (o.state.empty()) {
    if (!send(node, raft_channel, std::move(bytes))) ports_.post(input::send_failed{to});
    return;
  }
  ports_.peer_connections.port().send_file(node, o.state / storage::data_file_name, "state",
                                           [post = ports_.post, to, offer = std::move(bytes)](const std::string& error) {
                                             post(input::snapshot_sent{to, error.empty() ? offer : std::string()});
                                           });
}

void shard_machine::send_notices() {
  for (auto& [node, message] : pacing_.take_notices()) send(node, raft_channel, std::move(message));
}

// A leader with a lease answers by itself. Where it does not, the second time Raft is asked.
bool shard_machine::discover_leader(std::uint64_t question) {
  auto& agreement = replica_->agreement();
  const auto leader = leader_name();
  if (!leader.empty() && (ports_.readers.last_question.exchange(question) != question || !ports_.readers.has_replica))
    return send(leader, read_channel, encode(question));
  lease_.asked(question, agreement.status().term, to_ms(now_));
  return agreement.read_index(question);
}

void shard_machine::on_read(const std::string& node, std::uint64_t question) {
  const auto answer = [this, node, question](const std::optional<rejection>& why) {
    if (why || !replica_->is_ready_to_lead()) return;  // a replica that has begun anew meanwhile would tell index 0
    if (!status_.view.is_voter(node)) send_metadata_to(node);
    send(node, read_channel, encode(question, replica_->applied()));
  };
  if (!replica_->is_ready_to_lead()) return;  // it will ask again
  ports_.readers.is_lease_wanted = true;
  if (ports_.readers.use_lease(to_ms(now_))) return answer(std::nullopt);
  ask_majority(answer);
}

void shard_machine::ask_majority(read_handler go) {
  ports_.readers.reads.gather([this, go = std::move(go)](const std::optional<rejection>& why) {
    ports_.post(input::quorum_reply{go, why});
  });
}

}  // namespace crema::cluster
