// The part of a host that sees to the members of its cluster: how it begins, which nodes join, which leads next, and whether all have the
// same data. And to nodes without a replica: the leader sends them news of the shard.
#include <utility>

#include "base/telemetry/log.hpp"
#include "cluster/host/shard_host.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/directory/durable_file.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/tables/format.hpp"
#include "storage/tables/stored_schema.hpp"

namespace crema::cluster {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

namespace {

constexpr auto compare_every = 2s;
constexpr auto news_are_old = 1s;  // each announcement is answered by some, at least twice a second

}  // namespace

// All nodes were told of each other, or hear of each other here.
void shard_host::seek_cluster() {
  const auto now = steady_clock::now();
  bool there_is_one = cluster_id() != 0;
  for (const auto& l : links_->state()) {
    if (l.answers_as == parts_.owner.node) own_addresses_.insert(l.address);
    if (!l.answers_as.empty()) founding_->meet(l.address, l.answers_as);
    there_is_one = there_is_one || l.cluster_id != 0;
  }
  if (there_is_one) return founding_.reset();
  if (founding_->is_founder(now)) return begin_cluster();
  const founding_message m{parts_.owner.node, own_, founding_->word(now)};
  for (const auto& address : parts_.join) send(address, founding_channel, encode(m));
  for (const auto& [id, name] : names_) send(name, founding_channel, encode(m));
  if (ticks_ % 200 == 0)
    for (const auto& address : founding_->silent(now))
      telemetry::log(telemetry::level::info, "the cluster begins once all nodes of cluster.join are there", {{"missing", address}});
}

// What it has is a replica that waited to be let in, and has nothing.
void shard_host::begin_cluster() {
  const auto founders = joins_only_itself() ? 1 : founding_->word(steady_clock::now()).knows.size();
  const auto replicas = parts_.placement.replicas;
  const auto voters = replicas == 0 ? founders : std::min<std::size_t>(founders, replicas);
  const auto alone = state_.replacing();
  replica_.reset();
  begin_replica({{own_.replica}}, voters > 1 ? put_first_voters(voters) : std::string());
  founding_.reset();
  telemetry::log(telemetry::level::info, "no node has a cluster yet, and this one begins it", {{"node", parts_.owner.node}});
}

// With an empty directory, such a node begins a cluster at once. So it must never be one of several: it would begin a second one.
bool shard_host::joins_only_itself() const {
  return !parts_.join.empty() && std::ranges::all_of(parts_.join, [this](const auto& address) { return own_addresses_.contains(address); });
}

// The founder is the only voter at first. No actors run before the others vote, so nothing is acknowledged with one copy.
void shard_host::look_at_first_voters() {
  if (has_formed_ || cluster_id() == 0) return;
  const bool has_state = replica_->cluster() != 0;
  const auto wanted = has_state ? read_first_voters(*replica_->state().read()) : std::nullopt;
  is_forming_ = wanted.has_value();
  has_formed_ = has_state && !wanted;
  if (!wanted || replica_->who().voters.size() < *wanted || !replica_->is_ready_to_lead()) return;
  if (std::exchange(formed_in_term_, replica_->agreement().status().term) == replica_->agreement().status().term) return;
  replica_->propose(put_first_voters(std::nullopt), [](proposal_result) {});
  post([] {});
}

void shard_host::begin_replica(const members& who, std::string_view first_changes) {
  auto& r = parts_.replica;
  r.consensus.id = own_.replica;
  r.storage.new_log_id = parts_.seed | 1U;
  make_replica(r, who, first_changes);
  replica_ = std::make_unique<replica>(r);
}

void shard_host::announce() {
  const auto nodes = read_nodes(*replica_);
  const auto known = nodes.find(parts_.owner.node);
  const bool is_voter = has_replica_ && has(replica_->who().voters, own_.replica) && known != nodes.end() && known->second == own_;
  // One that hears of no leader may have been removed while it was away: its own copy does not tell.
  if (is_voter && replica_->agreement().status().leader != 0) return;
  // One that has no replica, and is not to get one, only keeps its news fresh.
  if (ticks_ % 8 != 0 && has_fresh_news() && replica_->applied() == 0 && !is_member(news_->who, own_.replica)) return;
  const announcement a{parts_.owner.node, own_, replica_->applied()};
  if (replica_->is_ready_to_lead()) return consider(a);
  if (const auto leader = leader_name(); !leader.empty() && send(leader, membership_channel, encode(a))) return;
  for (const auto& address : parts_.join) send(address, membership_channel, encode(a));
  for (const auto& [id, name] : names_) send(name, membership_channel, encode(a));
}

void shard_host::consider(const announcement& a) {
  if (a.name != parts_.owner.node && joins_only_itself()) {
    if (std::exchange(turned_away_, a.name) != a.name)
      telemetry::log(telemetry::level::error,
                     "a node cannot join, as cluster.join names only this node; restart this one with the addresses of all nodes",
                     {{"node", a.name}});
    return;
  }
  learn(a.name, a.row);
  if (!replica_->is_ready_to_lead()) {
    if (const auto leader = leader_name(); !leader.empty()) send(leader, membership_channel, encode(a));
    return;
  }
  tell_news_to(a.name);
  if (members_.consider(*replica_, a, steady_clock::now())) return;
  // It will put its data aside, so this must not be the word of a leader that was replaced without knowing. A majority confirms it first.
  ask_majority([this, a](const std::optional<rejection>& why) {
    if (why || !replica_->is_ready_to_lead() || is_member(replica_->who(), a.row.replica)) return;
    const auto nodes = read_nodes(*replica_);
    const bool has_moved = parts_.placement.replicas != 0 && nodes.contains(a.name) && nodes.at(a.name).replica == a.row.replica;
    send(a.name, renewal_channel, encode(renewal{a.row.replica, has_moved ? renewal::reason::moved : renewal::reason::removed}));
  });
}

void shard_host::change_node(const std::string& name, node_change what, membership::answer done) {
  post([this, name, what, done = std::move(done)] {
    if (!replica_->is_ready_to_lead() || hand_over_) return done(rejection::stopped("This node does not lead any more; ask again."));
    const auto now = steady_clock::now();
    switch (what) {
      case node_change::remove: return members_.remove(*replica_, name, now, done);
      case node_change::drain: return membership::drain(*replica_, name, true, done);
      case node_change::add: return membership::drain(*replica_, name, false, done);
      case node_change::lead: break;
    }
    const auto heir = members_.heir(*replica_, name, now);
    if (!heir) return done(heir.why());
    if (*heir == own_.replica) return done(std::nullopt);
    if (declaration_of(name).value_or(parts_.declaration) != parts_.declaration)
      return done(
          rejection::conflict("The node '" + name + "' has another declaration. It leads once no node with the present one is up."));
    begin_hand_over(*heir, done);
  });
}

void shard_host::step_down() {
  post([this] {
    if (!replica_->is_ready_to_lead() || hand_over_) return;
    if (const auto heir = next_leader()) begin_hand_over(*heir, [](const std::optional<rejection>&) {});
  });
}

void shard_host::check_declaration() {
  const auto state = replica_->state().read();
  if (!parts_.check_declaration || !state->get(storage::table::meta, "format")) return;
  const auto stored = storage::stored_digest(*state);
  if (std::exchange(checked_declaration_, stored) != stored) parts_.check_declaration(*state);
}

// Nothing: the node has not reported yet.
std::optional<std::uint64_t> shard_host::declaration_of(const std::string& node) const {
  const std::lock_guard lock(shown_mutex_);
  const auto found = reports_.find(node);
  return found == reports_.end() ? std::nullopt : std::optional(found->second.of.declaration);
}

// One with the stored declaration, if there is any: another would hand the lead on again.
std::optional<replica_id> shard_host::next_leader() const {
  const auto now = steady_clock::now();
  const auto stored = storage::stored_digest(*replica_->state().read());
  const auto has_stored = [&](const std::string& node) { return declaration_of(node) == stored; };
  const auto alike = members_.any_heir(*replica_, now, has_stored);
  return alike ? alike : members_.any_heir(*replica_, now);
}

// Of a leader that is ready. The wait is bounded, as the shard takes no command meanwhile.
bool shard_host::defers_to_stored_declaration() {
  const auto now = steady_clock::now();
  if (const auto term = replica_->agreement().status().term; std::exchange(deferring_term_, term) != term)
    defers_until_ = now + hand_over_max;
  if (now >= defers_until_) return false;
  const auto state = replica_->state().read();
  const auto stored = storage::stored_digest(*state);
  bool is_awaited = false;
  if (stored != 0 && parts_.declaration != 0 && stored != parts_.declaration) {
    const auto up = reachable();
    const auto drained = read_drained(*state);
    for (const auto& [name, row] : read_nodes(*state)) {
      if (!has(replica_->who().voters, row.replica) || drained.contains(name) || std::ranges::count(up, name) == 0) continue;
      const auto declared = declaration_of(name);
      is_awaited = is_awaited || declared.value_or(stored) == stored;
      if (declared != stored || !members_.heir(*replica_, name, now)) continue;
      hand_over_ = {row.replica, now + 2s, [](const std::optional<rejection>&) {}};
      transfer_to(row.replica);
      return true;
    }
  }
  if (!is_awaited) defers_until_ = now;
  return is_awaited;
}

// The actors end first, with all that they did committed; follow_lead() sees to that, and then asks Raft.
void shard_host::begin_hand_over(replica_id to, membership::answer done) {
  hand_over_ = {to, steady_clock::now() + hand_over_max, std::move(done)};
}

void shard_host::look_at_hand_over() {
  const auto now = replica_->agreement().status();
  const bool moved = now.leader != own_.replica && now.leader != 0;
  if (!moved && steady_clock::now() < hand_over_->until) return;
  const auto over = std::exchange(hand_over_, std::nullopt);  // where it did not move, this node leads on
  if (now.leader == over->to) return over->done(std::nullopt);
  if (moved) return over->done(rejection::conflict("Another node was elected meanwhile; ask again."));
  over->done(rejection::outcome_unknown("The node did not take over in time"));
}

// The leader asks for one piece after the other.
void shard_host::compare_states() {
  const auto now = steady_clock::now();
  if (!replica_->is_ready_to_lead() || hand_over_ || now < compares_at_) return;
  compares_at_ = now + compare_every;
  std::map<std::string, std::uint64_t> digests;
  {
    const std::lock_guard lock(shown_mutex_);
    for (const auto& [name, r] : reports_)
      if (hashed_.digest.number != 0 && r.of.piece.number == hashed_.digest.number) digests[name] = r.of.piece.digest;
  }
  const auto odd = find_odd(digests, replica_->who().voters.size());
  if (!odd && digests.size() > 1)
    telemetry::log(telemetry::level::error, "nodes have different data, and no majority of them has the same; restore a backup", {});
  for (const auto& name : odd.value_or(std::set<std::string>())) {
    const auto nodes = read_nodes(*replica_);
    const auto found = nodes.find(name);
    if (found == nodes.end()) continue;
    telemetry::log(telemetry::level::error, "a node has other data than the majority, and gets a copy of theirs", {{"node", name}});
    if (name != parts_.owner.node) {
      send(name, renewal_channel, encode(renewal{found->second.replica}));
    } else if (const auto heir = members_.any_heir(*replica_, now)) {
      return begin_hand_over(*heir, [this](const std::optional<rejection>& why) {
        if (!why) post([this] { renew({own_.replica}); });
      });
    }
  }
  const auto last = read_piece(*replica_->state().read());
  auto next = hashed_.digest.number == 0 ? last : hashed_.next;
  next.number = piece_asked_ = std::max(last.number, piece_asked_) + 1;  // never twice: digests of one number are of one moment
  replica_->propose(put_piece(next), [](proposal_result) {});
}

// This replica is taken out, and comes back as a new one. Unless it has moved, what it had is kept, so that somebody can find out
// how it came about.
void shard_host::renew(const renewal& r) {
  if (r.who != own_.replica || replica_->agreement().status().as == role::leader) return;
  if (has_actors_) return;  // they still end, and write to the state; the leader will say it again
  const auto& directory = parts_.replica.directory;
  const bool removed = r.why == renewal::reason::removed, moved = r.why == renewal::reason::moved;
  const auto kept = directory / (moved ? "moved" : removed ? "removed" : "differing");
  if (moved)
    telemetry::log(telemetry::level::info, "a replica has moved to another node, and its data here are deleted",
                   {{"directory", directory.string()}});
  else if (removed)
    telemetry::log(telemetry::level::warn,
                   "this node was removed from the cluster; it joins again with a copy of the others' data, and its own are kept aside",
                   {{"kept", kept.string()}});
  else
    telemetry::log(telemetry::level::error, "the data here are not those of the other nodes; they are kept aside, and copied anew",
                   {{"kept", kept.string()}});
  if (moved || news_ || parts_.placement.replicas != 0) note_no_replica();
  applied_before_renewal_ = std::max(applied_before_renewal_, replica_->applied());
  lose_replica();
  reads_.forget_state();
  auto alone = state_.replacing();
  replica_.reset();
  std::filesystem::remove_all(kept);
  storage::make_private_directories(kept);
  const auto log = storage::log_directory_of(directory);
  const auto contents = storage::read_contents(directory);
  storage::write_contents(directory, {});  // if this ends in the middle, the next start finds nothing that counts
  storage::write_contents(kept, contents.value_or(storage::directory_contents{}));
  storage::rename_durably(directory / storage::data_file_name, kept / storage::data_file_name);
  storage::rename_durably(log, kept / log.filename());
  parts_.seed += 2;
  own_.replica = parts_.seed | 1U;
  hashed_ = {};
  begin_replica({});
  alone.unlock();
  if (!moved) return;
  for (const auto& gone : {kept, directory / "offered", directory / "incoming"}) std::filesystem::remove_all(gone);
}

shard_news shard_host::own_news() const {
  const auto history = storage::find_history(replica_->state()).value_or("");
  const auto now = replica_->state().read();
  return {replica_->cluster(), replica_->agreement().status().term,
          replica_->applied(), storage::next_sequence(*now),
          own_.replica,        history,
          replica_->who(),     read_nodes(*now),
          read_drained(*now),  parts_.placement.replicas};
}

void shard_host::tell_news() {
  if (parts_.placement.replicas == 0 || !replica_->is_ready_to_lead()) return;
  if (!pacing_.take_turn_for_news(replica_->applied(), steady_clock::now())) return;
  const auto news = own_news();
  for (const auto& [name, row] : news.nodes)
    if (!has(news.who.voters, row.replica)) send(name, news_channel, encode(news));
}

void shard_host::tell_news_to(const std::string& node) {
  if (parts_.placement.replicas != 0 && replica_->is_ready_to_lead()) send(node, news_channel, encode(own_news()));
}

void shard_host::on_news(shard_news news) {
  if (cluster_id() != 0 && cluster_id() != news.cluster) return;
  if (news_ && (news.term < news_->term || news.applied < news_->applied)) return;  // of a leader that was replaced
  if (has_replica_ && has(news.who.voters, own_.replica)) return;
  told_next_sequence_ = std::max(told_next_sequence_.load(), news.next_sequence);
  {
    const std::lock_guard lock(shown_mutex_);
    told_history_ = news.history;
  }
  const bool has_other_nodes = news.nodes != shown_.nodes || news.drained != shown_.drained;
  news_ = std::move(news);
  news_came_at_ = steady_clock::now();
  founding_.reset();
  if (cluster_id() == 0) note_no_replica();
  look_at_replica();
  if (has_other_nodes) look_at_nodes();
}

// A read that has waited for news, or for the replica before this one, may go on in the replica here. So that counts only once it has come
// as far as those.
void shard_host::look_at_replica() {
  if (noted_cluster_ != 0 && replica_->cluster() != 0) {
    storage::remove_file(parts_.replica.directory / storage::no_replica_file_name);
    noted_cluster_ = 0;
  }
  const bool votes = has(replica_->who().voters, own_.replica);
  if (news_ && votes && replica_->applied() >= news_->applied) news_.reset();
  const bool has_caught_up = replica_->applied() >= applied_before_renewal_;
  if (news_ || !(votes || (parts_.placement.replicas == 0 && noted_cluster_ == 0 && has_caught_up))) return lose_replica();
  has_replica_ = true;
}

// From now on, a read that was let go asks the leader.
void shard_host::lose_replica() {
  if (!has_replica_) return;
  try {
    told_next_sequence_ = std::max(told_next_sequence_.load(), storage::next_sequence(*replica_->state().read()));
  } catch (const storage::storage_error&) {}  // it is damaged, and that is why it goes
  has_replica_ = false;
}

// Without this note, nodes that start with nothing of the shard could take it for one that has never begun, and begin it again.
void shard_host::note_no_replica() {
  noted_cluster_ = cluster_id() != 0 || !news_ ? cluster_id() : news_->cluster;
  storage::replace_file(parts_.replica.directory / storage::no_replica_file_name, std::to_string(noted_cluster_) + "\n");
  lose_replica();
}

bool shard_host::has_fresh_news() const {
  return news_ && steady_clock::now() - news_came_at_ < news_are_old && replica_->agreement().status().as != role::leader;
}

std::string shard_host::history() const {
  if (auto own = storage::find_history(state_)) return std::move(*own);
  const std::lock_guard lock(shown_mutex_);
  return told_history_;
}

}  // namespace crema::cluster
