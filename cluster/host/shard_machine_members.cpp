// Membership in shard_machine: bootstrap, joining, shard metadata, and the comparison of replicas.
#include <algorithm>
#include <utility>

#include "cluster/host/shard_machine.hpp"
#include "cluster/transport/name_guard.hpp"
#include "core/base/telemetry/log.hpp"
#include "core/base/text/program_name.hpp"
#include "core/values/time_zone_rules.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::cluster {

// All nodes were told of each other, or hear of each other here.
void shard_machine::discover_cluster() {
  bool there_is_one = replica_.cluster_id() != 0;
  for (const auto& l : peers_.poll_connections()) {
    if (!l.reported_name.empty()) bootstrap_->meet(l.address, l.reported_name);
    there_is_one = there_is_one || l.cluster_id != 0;
  }
  if (there_is_one) return bootstrap_.reset();
  const auto founders = bootstrap_->founders(now_, settings_.placement, own_row()).size();
  if (const auto state = bootstrap_->is_bootstrap_node(now_, settings_.placement, own_row()) ? settings_.first_state() : std::nullopt) {
    replica_.found(peers_.joins_only_itself() ? 1 : founders, *state);
    telemetry::log(telemetry::level::info, "no node has a cluster yet, and this one begins it", {{"node", settings_.node}});
    return bootstrap_.reset();
  }
  peers_.send_to_all_peers(bootstrap_channel, encode(bootstrap_message{settings_.node, own_row(), bootstrap_->word(now_)}));
  if (!is_due(200)) return;
  for (const auto& address : bootstrap_->silent(now_))
    telemetry::log(telemetry::level::info, "waiting for all nodes in cluster.join before bootstrapping the cluster",
                   {{"missing", address}});
  if (founders == 0 && bootstrap_->word(now_).complete)
    telemetry::log(telemetry::level::warn, "no node runs a microservice; start one with --contexts",
                   {{"microservice", settings_.placement.microservice}});
}

void shard_machine::on_bootstrap(const bootstrap_message& m) {
  if (m.name == settings_.node) return;
  peers_.learn(m.name, m.row);
  if (settings_.placement.admits(m.row)) empty_nodes_.try_emplace(m.name);
  if (replica_.cluster_id() != 0) {
    if (!m.word.knows.empty())
      send(m.name, bootstrap_channel, encode(bootstrap_message{settings_.node, own_row(), {}, replica_.cluster_id()}));
  } else if (bootstrap_ && m.word.knows.empty()) {
    bootstrap_.reset();
    cluster_heard_of_ = m.cluster;
  } else if (bootstrap_) {
    bootstrap_->meet(m.row.address, m.name);
    bootstrap_->hear(m.name, m.word, now_, m.row);
  }
}

// The founder is the only voter at first. No actors run before the others vote, so nothing is acknowledged with one copy.
void shard_machine::await_first_voters() {
  if (has_formed_ || replica_.cluster_id() == 0) return;
  const bool has_state = replica_->cluster() != 0;
  const auto wanted = has_state ? read_first_voters(*replica_->state().read()) : std::nullopt;
  is_forming_ = wanted.has_value();
  has_formed_ = has_state && !wanted;
  if (!wanted || replica_->who().voters.size() < *wanted || !replica_->is_ready_to_lead()) return;
  if (const auto term = replica_->agreement().status().term; std::exchange(formed_in_term_, term) != term)
    replica_->propose(put_first_voters(std::nullopt), [](proposal_result) {});
}

// The other nodes know that the shard has existed, so nobody bootstraps it. It is lost if each node of its microservice says that it has
// no data: a silent one may have them.
void shard_machine::check_for_total_loss() {
  constexpr std::chrono::seconds said_within{1}, lost_after{3};
  const auto cluster = replica_.cluster_id() != 0 ? replica_.cluster_id() : cluster_heard_of_;
  const bool is_empty = settings_.all_nodes && cluster != 0 && replica_->cluster() == 0 && replica_.status(now_).leader == 0;
  if (replica_->cluster() != 0 || replica_.status(now_).leader != 0) begins_empty_ = false;
  const auto nodes = is_empty && settings_.placement.admits(own_row()) ? settings_.all_nodes() : node_rows();
  for (const auto& [name, row] : nodes)
    if (settings_.placement.admits(row)) empty_nodes_.try_emplace(name);
  empty_nodes_[settings_.node] = now_;
  const auto has_said_so = [&](const auto& n) { return n.second != instant() && now_ - n.second < said_within; };
  if (nodes.empty() || !(begins_empty_ || std::ranges::all_of(empty_nodes_, has_said_so))) return seems_lost_since_.reset();
  if (!seems_lost_since_) seems_lost_since_ = now_;
  if (now_ - *seems_lost_since_ < lost_after) return;
  if (!begins_empty_ && !settings_.has_only_views)
    throw std::invalid_argument("No node has the data of " + settings_.shard_name +
                                with_program_name(". Check --data, or run 'crema recover' (docs/operate/recover.md)"));
  if (!begins_empty_ && empty_nodes_.begin()->first != settings_.node) return;
  telemetry::log(telemetry::level::warn, "no node has the data of a shard; it is rebuilt from the others",
                 {{"shard", settings_.shard_name}});
  replica_.succeed_lost_replicas(cluster);
}

void shard_machine::refuse_second_cluster() const {
  if (const auto nodes = status_.view.nodes.size(); nodes > 1 && peers_.joins_only_itself())
    throw std::invalid_argument("cluster.join names only this node, but its cluster has " + std::to_string(nodes) +
                                " nodes. After losing its disk, it would bootstrap a second cluster. Name all nodes in cluster.join");
}

// Otherwise it would take the other node's place during that node's next restart. The rightful one has been welcomed by some peer.
void shard_machine::refuse_duplicate_name() const {
  const auto all = ports_.peer_connections.port().state();
  const auto has_welcomed = [this](const peer_status& l) { return !l.reported_name.empty() && l.reported_name != settings_.node; };
  const auto has_refused = [](const peer_status& l) { return l.last_error.ends_with(name_guard::name_is_taken); };
  if (std::ranges::any_of(all, has_refused) && std::ranges::none_of(all, has_welcomed))
    throw std::invalid_argument("cluster.node is " + settings_.node + ", but " + std::string(name_guard::name_is_taken) +
                                "; choose another name");
}

// Otherwise it would send the commands of one microservice to another.
void shard_machine::refuse_other_claim() const {
  const auto& own = settings_.placement.microservice;
  if (const auto claimant = claimant_among(status_.view.nodes); !own.empty() && !claimant.empty() && claimant != own)
    throw std::invalid_argument("cluster.addedMicroservices lists '" + own + "' in the place of '" + claimant +
                                "', which was added before. Keep the order of that list, and append a new microservice");
}

// An added microservice runs only once no other node has a replica of its shard, since an older version could not read what it records.
bool shard_machine::awaits_handover() const {
  const auto& placement = settings_.placement;
  if (!placement.is_spare || placement.microservice.empty()) return false;
  const auto& view = status_.view;
  const auto is_foreign = [&](const auto& n) { return !placement.admits(n.second) && is_member(view.who, n.second.replica); };
  return claimant_among(view.nodes).empty() || std::ranges::any_of(view.nodes, is_foreign);
}

// An autoscaler may never start it again, and the remaining nodes need not be a majority with its vote.
bool shard_machine::is_leaving_cluster() const {
  return on_left_ && settings_.leaves_on_stop && std::ranges::count(settings_.join, peers_.own_address()) == 0;
}

bool shard_machine::has_left_cluster() const {
  const auto& metadata = replica_.leader_metadata();
  return !is_member(metadata && metadata->applied >= replica_->applied() ? metadata->who : replica_->who(), replica_->id());
}

// It neither has nor needs a replica, and the leader knows it.
bool shard_machine::only_needs_metadata() const {
  if (replica_->applied() != 0 || !replica_.has_fresh_metadata(now_)) return false;
  const auto& metadata = *replica_.leader_metadata();
  const auto row = metadata.nodes.find(settings_.node);
  return row != metadata.nodes.end() && row->second == own_row() && !is_member(metadata.who, replica_->id());
}

bool shard_machine::is_watching() const { return ports_.readers.are_events_polled || !ports_.readers.subscribers.empty(); }

void shard_machine::announce() {
  const auto own = own_row();
  const bool is_voter =
      ports_.readers.has_replica && has(replica_->who().voters, own.replica) && read_nodes(*replica_)[settings_.node] == own;
  // A node that hears from no leader may have been removed while offline, which its own state cannot show.
  if (is_voter && replica_->agreement().status().leader != 0 && !is_leaving_cluster()) return;
  const announcement a{settings_.node, own, replica_->applied(), only_needs_metadata(), is_watching(), is_leaving_cluster()};
  ports_.readers.are_events_polled = false;
  if (a.is_watching) announced_watching_at_ = now_;
  if (replica_->is_ready_to_lead()) return consider(a);
  if (const auto leader = leader_name(); !leader.empty() && send(leader, membership_channel, encode(a))) return;
  peers_.send_to_all_peers(membership_channel, encode(a));
}

void shard_machine::consider(const announcement& a) {
  if (a.name != settings_.node && peers_.joins_only_itself()) {
    if (std::exchange(last_refused_node_, a.name) != a.name)
      telemetry::log(telemetry::level::error,
                     "a node cannot join, as cluster.join names only this node; restart this one with the addresses of all nodes",
                     {{"node", a.name}});
    return;
  }
  if (a.is_leaving) {
    if (!keeps_leadership()) return;                                                  // it will ask again
    const bool is_permanent = std::ranges::count(settings_.join, a.row.address) > 0;  // a node need not list itself
    if (!is_permanent) membership::let_leave(*replica_, a, ports_.peer_connections.reachable());
    return send_metadata_to(a.name);
  }
  peers_.learn(a.name, a.row);
  if (settings_.placement.admits(a.row) || (settings_.placement.is_spare && a.applied != 0))
    empty_nodes_[a.name] = a.applied == 0 ? now_ : instant();
  else
    empty_nodes_.erase(a.name);
  if (a.applied != 0) begins_empty_ = false;
  if (std::exchange(status_.view.announced[a.name], a.row.replica) != a.row.replica) ++status_.revision;
  if (!replica_->is_ready_to_lead()) {
    if (const auto leader = leader_name(); !leader.empty()) send(leader, membership_channel, encode(a));
    return;
  }
  constexpr auto watch_lasts = 5 * heartbeat_interval;  // the node renews it twice in that time
  const bool begins_watch = a.is_watching && std::exchange(watched_until_[a.name], now_ + watch_lasts) <= now_;
  if (!a.has_metadata || begins_watch) send_metadata_to(a.name);
  if (members_.consider(*replica_, a, now_)) return;
  // The node will set its data aside, so this must not come from a deposed leader. A majority confirms leadership first.
  ask_majority([this, a](const std::optional<rejection>& why) {
    if (why || !replica_->is_ready_to_lead() || is_member(replica_->who(), a.row.replica)) return;
    const bool has_moved = settings_.placement.replicas != 0 && read_nodes(*replica_)[a.name].replica == a.row.replica;
    send(a.name, reset_channel,
         encode(replica_reset{a.row.replica, has_moved ? replica_reset::reason::moved : replica_reset::reason::removed}));
  });
}

void shard_machine::take(input::change& c) {
  if (!keeps_leadership()) return c.done(rejection::stopped("This node is no longer the leader; try again."));
  switch (c.what) {
    case node_change::remove: return members_.remove(*replica_, c.node, now_, c.done);
    case node_change::drain: return membership::drain(*replica_, c.node, true, c.done);
    case node_change::add: return membership::drain(*replica_, c.node, false, c.done);
    case node_change::lead: break;
  }
  const auto next = candidate(c.node);
  if (!next) return c.done(next.why());
  // Only the balancing of several shards would undo the choice.
  if (*next == replica_->id())
    return settings_.is_one_of_several ? membership::choose_leader(*replica_, c.node, c.done) : c.done(std::nullopt);
  begin_transfer({*next}, std::move(c.done));
  hand_over_->stores_choice = settings_.is_one_of_several;
}

void shard_machine::report() {
  const auto usage = ports_.usage();
  node_report own{.version = settings_.version,
                  .up_ms = static_cast<std::uint64_t>(to_ms(now_)),
                  .load_permille = usage.load_permille,
                  .disk_free_bytes = usage.disk_free_bytes,
                  .applied = replica_->applied(),
                  .piece = comparison_.digest(),
                  .damaged = asks_for_repair() ? replica_->id() : 0,
                  .declaration = on_left_ ? 0 : settings_.declaration,
                  .purged = replica_->state().usage().purged,
                  .time_zone_rules = last_time_zone_rules().version};
  for (const auto& l : ports_.peer_connections.port().state())
    if (l.up && l.node == l.reported_name) own.reachable_peers.insert(l.node);
  if (!replica_.leader_metadata() || settings_.placement.shard == 0 ||
      replica_->applied() != 0)  // else it adds nothing to what the first shard tells
    peers_.send_to_nodes(report_channel, encode(own));
  on_report(settings_.node, std::move(own));
  status_.view.reports = peers_.reports(now_);
}

void shard_machine::on_report(const std::string& node, node_report r) {
  status_.view.reports[node] = r;
  ++status_.revision;
  peers_.take_report(node, std::move(r), now_);
}

void shard_machine::update_routes() {
  for (const auto& node : peers_.update_routes(now_)) ports_.on_loss(node);
  status_.view.relays = peers_.routes();
  update_availability();
}

// A process that starts again is elected in a later term. Its metadata may arrive before this node has reconnected to it.
void shard_machine::update_availability() {
  const auto& metadata = replica_.leader_metadata();
  if (leaders_stop_ && metadata && metadata->term > leaders_stop_->term && !is_down()) leaders_stop_.reset();
  status_.is_restarting = leaders_stop_ && metadata && now_ < leaders_stop_->awaited_until;
  status_.is_down = !status_.is_restarting && is_down();
  ++status_.revision;
}

// A node that has never heard from the shard gives its nodes a moment to answer.
bool shard_machine::is_down() const {
  constexpr std::chrono::seconds answers_within{1};
  const auto& view = status_.view;
  if (view.placement.microservice.empty() || view.placement.admits(own_row())) return false;
  if (view.who.voters.empty()) return now_ - started_at_ >= answers_within;
  if (awaits_handover()) return true;
  if (view.is_voter(settings_.node)) return false;  // of a spare shard that is being handed over
  const auto reached = ports_.peer_connections.reachable();
  const auto voters = std::ranges::count_if(reached, [&](const std::string& node) { return view.is_voter(node); });
  return 2 * voters <= std::ssize(view.who.voters) && std::ranges::count(reached, leader_name()) == 0;
}

void shard_machine::update_nodes() {
  ++status_.revision;
  auto& view = status_.view;
  const auto& leader_metadata = replica_.leader_metadata();
  const auto state = replica_->state().read();
  auto nodes = leader_metadata ? leader_metadata->nodes : read_nodes(*state);
  // Stored addresses may be stale: a node that has moved announces its address before a leader can store it.
  for (const auto& [name, row] : nodes)
    if (const auto before = view.nodes.find(name); before == view.nodes.end() || before->second != row) peers_.learn(name, row);
  if (!bootstrap_) peers_.drop_aliases();
  // A reset replica uses the addresses from its old state until it receives the new state.
  if (replica_->cluster() == 0 && !leader_metadata) return;
  for (const auto& [name, row] : view.nodes)
    if (!nodes.contains(name)) peers_.forget(name);
  view.nodes = std::move(nodes);
  view.placement = settings_.placement.as_claimed(view.nodes);
  view.drained = leader_metadata ? leader_metadata->drained : read_drained(*state);
  view.chosen_leader = read_chosen_leader(*state);
  refuse_second_cluster();
  refuse_other_claim();
}

bool shard_machine::takes_requests() {
  const auto& view = status_.view;
  const auto own = view.nodes.find(settings_.node);
  if (is_forming_ || own == view.nodes.end() || view.drained.contains(settings_.node)) return false;
  const bool votes = view.is_voter(settings_.node);
  if (view.replicas == 0) return votes;
  if (has_been_ready_) return true;
  if (own_row().claims_shard && awaits_handover()) return false;
  // A rolling restart waits for this. So after a start it is not ready while a shard lacks its vote.
  const auto placed = view.placed();
  const auto voters = std::ranges::count_if(view.nodes, [&](const auto& n) { return view.is_voter(n.first); });
  const bool is_missed = voters < std::ssize(placed) && std::ranges::count(placed, settings_.node) > 0;
  return has_been_ready_ = own->second.address == peers_.own_address() && (votes ? ports_.readers.has_replica.load() : !is_missed);
}

void shard_machine::check_declaration() {
  const auto state = replica_->state().read();
  if (!settings_.check_declaration || !state->get(storage::table::meta, "format")) return;
  const auto stored = storage::stored_digest(*state);
  if (std::exchange(checked_declaration_, stored) != stored) settings_.check_declaration(*state);
}

// The leader asks for one piece after the other.
void shard_machine::compare_states() {
  if (!keeps_leadership()) status_.view.has_diverged = false;
  if (!keeps_leadership() || !comparison_.take_turn(now_, settings_.shards_led)) return;
  std::map<std::string, std::uint64_t> digests;
  for (const auto& [name, r] : status_.view.reports)
    if (r.piece.number != 0 && r.piece.number == comparison_.digest().number) digests[name] = r.piece.digest;
  const auto found = compare_digests(digests, replica_->who().voters.size());
  status_.view.has_diverged = found.is == digest_verdict::kind::diverged;
  if (status_.view.has_diverged)
    telemetry::log(telemetry::level::error, "nodes have different data, and no majority of them has the same; restore a backup", {});
  else if (found.is == digest_verdict::kind::disputed)
    telemetry::log(telemetry::level::error, "nodes have different data; the unreachable nodes are needed to decide which is correct", {});
  for (const auto& name : found.odd) {
    const auto row = status_.view.nodes.find(name);
    if (row == status_.view.nodes.end()) continue;
    telemetry::log(telemetry::level::error, "a node's data differs from the majority, and is replaced by a copy", {{"node", name}});
    if (name != settings_.node)
      send(name, reset_channel, encode(replica_reset{row->second.replica}));
    else
      replica_->mark_damaged();
  }
  const auto next = comparison_.next_chunk(*replica_->state().read(), found);
  replica_->propose(put_state_chunk(next), [](proposal_result) {});
}

// This replica is taken out, and comes back as a new one.
void shard_machine::renew(const replica_reset& r) {
  if (r.who != replica_->id() || replica_->agreement().status().as == role::leader) return;
  if (r.why == replica_reset::reason::differs) return replica_->mark_damaged();
  if (has_actors_) return;  // stopping actors still write to the state; the leader will repeat this
  if (replica_->is_damaged()) ++status_.view.rebuilds;
  replica_.renew(r.why);
  comparison_.forget();
}

// Nodes that watch the shard are told of each commit. The others learn of them with this node's heartbeat, but of new members at once.
void shard_machine::broadcast_metadata() {
  if (settings_.placement.replicas == 0 || !replica_->is_ready_to_lead()) return pacing_.drop_metadata();
  const auto beat_of = [](instant t) { return t.time_since_epoch() / heartbeat_interval; };
  const bool has_advanced = !broadcast_ || broadcast_->applied != replica_->applied();
  const bool is_time_for_all = beat_of(now_) >= beat_of(broadcast_at_) + (has_advanced ? 1 : 2);
  std::erase_if(watched_until_, [this](const auto& w) { return w.second <= now_; });
  const bool is_new_term = !broadcast_ || broadcast_->term != replica_->agreement().status().term || broadcast_->who != replica_->who();
  if (watched_until_.empty()) pacing_.drop_metadata();
  const bool is_time_for_watchers = !watched_until_.empty() && pacing_.claim_metadata_send(replica_->applied(), now_);
  if (!is_time_for_all && !is_new_term && !is_time_for_watchers) return;
  auto metadata = replica_.make_metadata();
  const auto message = encode(metadata);
  for (const auto& [name, row] : metadata.nodes)
    if (!has(metadata.who.voters, row.replica) && (is_time_for_all || is_new_term || watched_until_.contains(name)))
      send(name, metadata_channel, message);
  if (!is_time_for_all && !is_new_term) return;
  broadcast_ = std::move(metadata);
  broadcast_at_ = now_;
}

void shard_machine::send_metadata_to(const std::string& node) {
  if (settings_.placement.replicas != 0 && replica_->is_ready_to_lead()) send(node, metadata_channel, encode(replica_.make_metadata()));
}

void shard_machine::on_metadata(shard_metadata leader_metadata) {
  const bool has_other_nodes = leader_metadata.nodes != status_.view.nodes || leader_metadata.drained != status_.view.drained;
  auto history = leader_metadata.history;
  if (!replica_.apply_metadata(std::move(leader_metadata), now_)) return;
  bootstrap_.reset();
  if (status_.is_restarting) update_availability();
  if (!awaits_handover() && std::exchange(status_.is_down, false)) ++status_.revision;
  if (has_other_nodes) update_nodes();
  if (std::exchange(status_.reported_history, history) == history) return;
  ++status_.revision;
  ports_.publish(status_);  // before this step lets reads go on
}

}  // namespace crema::cluster
