#include "cluster/host/shard_host.hpp"

#include <algorithm>
#include <ctime>
#include <fstream>
#include <future>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/process/wake_batch.hpp"
#include "base/telemetry/log.hpp"
#include "core/codec.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/directory/durable_file.hpp"
#include "storage/store.hpp"

namespace crema::cluster {

namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;
using storage::storage_errc;
using storage::storage_error;

constexpr auto tick_every = 50ms;
constexpr std::uint32_t heartbeat_ticks = 2;  // of the ten after which a follower gives up its leader
constexpr std::uint64_t look_around_ticks = 10;
constexpr auto report_is_old = 3s;
constexpr std::uint64_t piece_bytes = 512U << 10U;  // hashed in 1 to 3 ms

storage::superseded lost_lead() { return storage::superseded("This node does not lead any more; another one goes on."); }

// A question, or its answer: from which entry on a state has all that was acknowledged. docs/formats/links.md
std::pair<std::uint64_t, std::optional<std::uint64_t>> decode_read(std::string_view message) {
  wire::reader in(message);
  const auto question = in.varint();
  return {question, in.done() ? std::nullopt : std::optional(in.varint())};
}

// Also while the machine sleeps; the steady clock stands still then.
std::int64_t since_boot_ms() noexcept {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return std::int64_t{now.tv_sec} * 1000 + now.tv_nsec / 1'000'000;
}

}  // namespace

shard_host::shard_host(host_parts parts)
    : parts_(std::move(parts)), reads_(parts_.seed), members_(parts_.placement), self_(parts_.version, parts_.replica.directory) {
  shown_.cluster = parts_.owner.cluster;
  shown_.node = parts_.owner.node;
  auto& r = parts_.replica;
  r.order = this;
  r.consensus.seed = parts_.seed;
  r.consensus.heartbeat_ticks = heartbeat_ticks;
  r.send = [this](const outgoing& o) { send_raft(o); };
  r.on_read = [this](const read_state& s) {
    lease_.answered(s.read);
    reads_.answer(s.read, s.index);
    if (replica_->who().voters.size() == 1) post([] {});  // no message of another voter begins the round that lets the reads go on
  };
  r.on_applying = [this](std::uint64_t index) { readable_up_to_ = index; };
  r.on_applied = [this](std::string_view changes) {
    pacing_.applied(changes.size(), replica_->is_ready_to_lead());
    if (!asks_for_digest(changes)) return;
    if (replica_->agreement().status().committed > replica_->applied() + 100) return;  // it catches up: nobody waits for this digest
    const auto now = replica_->state().read();
    const auto piece = read_piece(*now);
    try {
      hashed_ = hash_piece(*now, piece, piece_bytes);
    } catch (const storage_error& e) {
      telemetry::log(telemetry::level::error, "a part of this node's data cannot be read", {{"error", e.what()}});
      hashed_ = {{piece.number, own_.replica}, {piece.number + 1, piece.begin}};  // a digest that nobody else has
    }
  };
  state_.follow([this]() -> storage::store& { return replica_->state(); });
  open();
}

shard_host::~shard_host() {
  stop();
  links_.reset();
}

void shard_host::open() {
  auto& r = parts_.replica;
  std::filesystem::remove_all(r.directory / "moved");  // where renew() did not get to its end
  std::ifstream(r.directory / storage::no_replica_file_name) >> noted_cluster_;
  try {
    replica_ = std::make_unique<replica>(r);
  } catch (const storage_error& e) {
    if (e.code() != storage_errc::format) throw;
    // Only data of a node that stood alone begin a cluster by themselves. An empty directory may be a member's lost disk.
    const bool is_alone = parts_.join.empty() && noted_cluster_ == 0;
    if (is_alone && !r.open_state(r.directory)->read()->get(storage::table::meta, "format"))
      throw std::invalid_argument(
          "cluster.join is not set, and there are no data: it names the links of the nodes with which the cluster begins, or of some that "
          "have begun one. A cluster of one names itself");
    own_.replica = parts_.seed | 1U;
    begin_replica(is_alone ? members{{own_.replica}} : members{});
  }
  own_.replica = replica_->id();
  if (cluster_id() == 0) founding_.emplace(parts_.owner.node, parts_.join);
  look_at_replica();
}

void shard_host::start(std::shared_ptr<command_desk> desk, std::shared_ptr<node_requests> requests, std::shared_ptr<node_faults> faults,
                       telemetry::metrics& metrics, std::shared_ptr<shard_reader> reader) {
  check_declaration();
  reader_ = std::move(reader);
  desk_ = std::move(desk);
  requests_ = std::move(requests);
  faults_ = std::move(faults);
  metrics_ = &metrics;
  link_events events;
  events.message = [this](const std::string& node, std::uint32_t channel, std::string message) {
    if (take_at_once(node, channel, message)) return;
    post([this, node, channel, m = std::move(message)] { on_message(node, channel, m); }, channel != report_channel);
  };
  events.unreachable = [this](const std::string& node) {
    post([this, node] {
      requests_->lose(node);
      for (const auto& [id, name] : names_)
        if (name == node) replica_->agreement().report_unreachable(id);
    });
  };
  events.file = [this](const std::string&, const std::filesystem::path& file) { post([this, file] { on_state(file); }); };
  links_ = parts_.connect ? parts_.connect(std::move(events)) : open_links(parts_.links, parts_.owner, std::move(events));
  own_.address = links_->address();
  own_addresses_ = {own_.address, parts_.links.listen};
  links_->set_cluster(cluster_id());
  for (const auto& address : parts_.join) links_->set_peer(address, address);
  shown_.nodes = read_nodes(*replica_);
  refuse_second_cluster(shown_.nodes);
  for (const auto& [name, row] : shown_.nodes) learn(name, row);
  show_metrics();
  has_started_ = true;
  lead_thread_ = std::thread([this] { follow_lead(); });
  replica_thread_ = std::thread([this] { run(); });
}

void shard_host::stop() {
  if (!lead_thread_.joinable()) return;
  metrics_->remove_refresh(metrics_refresh_);
  {
    const std::lock_guard lock(lead_mutex_);
    ending_ = true;
  }
  lead_changed_.notify_all();
  lead_thread_.join();  // the actors have ended: all that they did is committed
  post([this] {
    is_leaving_ = true;
    report();  // first, or a node of another version would hand the lead back
    if (const auto heir = next_leader()) transfer_to(*heir);
  });
  std::unique_lock lock(mutex_);
  stopping_ = true;
  lock.unlock();
  changed_.notify_all();
  replica_thread_.join();
  gate_.close();
  if (reader_) reader_->stop();
}

void shard_host::post(std::function<void()> work, bool is_urgent) {
  {
    const std::lock_guard lock(mutex_);
    work_.push_back(std::move(work));
    if (!is_urgent) return;
    is_urgent_ = true;
  }
  process::wake_batch::wake(&changed_, gate_.guard([this] { changed_.notify_one(); }));
}

void shard_host::run() try {
  static const auto first_tick = steady_clock::now();  // of this process: shards that tick together share wake-ups and writes
  const auto tick_after = [](steady_clock::time_point now) { return now + tick_every - (now - first_tick) % tick_every; };
  auto next_tick = tick_after(steady_clock::now());
  const auto hand_over_until = [this] { return replica_->agreement().status().as == role::leader && replica_->who().voters.size() > 1; };
  std::optional<steady_clock::time_point> ends_at;
  for (;;) {
    std::deque<std::function<void()>> work;
    {
      std::unique_lock lock(mutex_);
      const auto until = std::min(next_tick, pacing_.notices_due_at());
      changed_.wait_until(lock, until, [&] { return std::exchange(is_urgent_, false) || (stopping_ && !ends_at); });
      work.swap(work_);
      if (stopping_ && !ends_at) ends_at = steady_clock::now() + 1s;
    }
    // A tick by itself syncs nothing, unless it looks around. So what it sends can wait for its end.
    std::optional<process::wake_batch> together;
    if (work.empty() && (ticks_ + 1) % look_around_ticks != 0) together.emplace();
    for (auto& w : work) w();
    if (steady_clock::now() >= next_tick) {
      tick();
      const bool is_idle = replica_->applied() == 0 && has_fresh_news() && ticks_ % 2 == 0;  // it has no replica: Raft has no use for time
      if (is_idle) ++ticks_;
      next_tick = tick_after(steady_clock::now() + (is_idle ? tick_every : 0ms));
    }
    replica_->advance();
    pacing_.end_round();
    if (steady_clock::now() >= pacing_.notices_due_at()) send_notices();
    look_at_replica();
    look_at_first_voters();
    const auto applied = has_replica_ ? replica_->applied() : news_ ? news_->applied : 0;
    reads_.close(steady_clock::now(), since_boot_ms());
    {
      const process::wake_batch readers;
      reads_.advance([this](std::uint64_t n) { return ask_who_leads(n); }, steady_clock::now(), applied);
    }
    replica_->advance();
    look_around();
    tell_news();
    if (ends_at && (!hand_over_until() || steady_clock::now() >= *ends_at)) return;
  }
} catch (const std::exception& e) { parts_.on_failure(e.what()); }

void shard_host::tick() {
  replica_->tick();
  const auto sent_before = raft_messages_;
  replica_->advance();
  const bool has_beaten = raft_messages_ != sent_before || replica_->who().voters.size() == 1;
  if (++ticks_ % 2 == 0) {
    desk_->tick();
    requests_->tick();
    faults_->tick();
    if (reader_) reader_->tick();
  }
  if (founding_ && ticks_ % 2 == 0) seek_cluster();
  if (ticks_ % 4 == 0) announce();
  if (hand_over_) look_at_hand_over();
  const auto nobody_waits = [](const std::optional<rejection>&) {};
  if (has_beaten && lease_wanted_.exchange(false)) reads_.gather(nobody_waits);  // the question goes with the heartbeat
  if (ticks_ % look_around_ticks != 0) return;
  const process::wake_batch reports;
  check_declaration();
  look_at_nodes();
  report();
  compare_states();
  replica_->state().make_room();
  if (state_age_wanted_.exchange(false)) reads_.gather(nobody_waits);
}

void shard_host::report() {
  auto own = self_.make(replica_->applied(), hashed_.digest, replica_->state().has_room());
  own.declaration = is_leaving_ ? 0 : parts_.declaration;
  const auto message = encode(own);
  if (!news_ || parts_.placement.shard == 0 || replica_->applied() != 0)  // else it has nothing to add to what the first shard tells
    for (const auto& [name, address] : addresses_) send(name, report_channel, message);
  on_report(parts_.owner.node, own);
}

void shard_host::look_at_nodes() {
  const auto state = replica_->state().read();
  auto nodes = news_ ? news_->nodes : read_nodes(*state);
  auto drained = news_ ? news_->drained : read_drained(*state);
  if (!hand_over_) members_.retire_replica(*replica_, steady_clock::now());
  give_up_lead(drained.contains(parts_.owner.node));
  if (parts_.remove_after > 0ms) members_.remove_silent(*replica_, parts_.join, parts_.remove_after, steady_clock::now());
  // What was known before may be old: a node that has moved says so itself, before a leader can write it down.
  for (const auto& [name, row] : nodes)
    if (const auto before = shown_.nodes.find(name); before == shown_.nodes.end() || before->second != row) learn(name, row);
  // One that was only known by its address has a link by its name now, or is this one.
  const auto all = founding_ ? std::vector<link_state>() : links_->state();
  const auto is_up = [&all](const std::string& name) {
    return std::any_of(all.begin(), all.end(), [&](const auto& l) { return l.up && l.node == name; });
  };
  for (const auto& l : all) {
    if (l.answers_as == parts_.owner.node) own_addresses_.insert(l.address);
    if (l.answers_as != l.node && (l.answers_as == parts_.owner.node || is_up(l.answers_as))) links_->remove_peer(l.node);
  }
  refuse_second_cluster(nodes);
  // One that begins anew reaches the others as its old state knew them, until it has theirs.
  if (replica_->cluster() == 0 && !news_) return;
  for (const auto& [name, row] : shown_.nodes)
    if (!nodes.contains(name) && addresses_.erase(name) > 0) links_->remove_peer(name);
  const std::lock_guard lock(shown_mutex_);
  shown_.nodes = std::move(nodes);
  shown_.drained = std::move(drained);
}

void shard_host::refuse_second_cluster(const node_rows& nodes) const {
  if (nodes.size() > 1 && joins_only_itself())
    throw std::invalid_argument("cluster.join names only this node, but its cluster has " + std::to_string(nodes.size()) +
                                " nodes. After losing its disk, it would begin a second cluster. Name all nodes in cluster.join");
}

// To a node that can lead better than this one.
void shard_host::give_up_lead(bool drained) {
  const auto now = steady_clock::now();
  const bool has_room = replica_->state().has_room();
  if ((!drained && has_room) || hand_over_ || !replica_->is_ready_to_lead() || now < gives_up_at_) return;
  const auto heir = next_leader();
  if (!heir) return;
  gives_up_at_ = now + 3 * hand_over_max;
  if (!has_room)
    telemetry::log(telemetry::level::warn, "this node's disk has no room for changes, so another node takes the lead; make room on it",
                   {{"node", names_[*heir]}});
  begin_hand_over(*heir, [](const std::optional<rejection>&) {});
}

// What others see of the replica: which node leads, and how far the state has come.
void shard_host::look_around() {
  links_->set_cluster(cluster_id());
  const auto now = has_fresh_news() ? consensus_status{news_->term, news_->leader, role::follower, news_->applied, news_->applied}
                                    : replica_->agreement().status();
  const auto applied = news_ ? news_->applied : replica_->applied();
  bool further = false;
  {
    const std::lock_guard lock(shown_mutex_);
    further = std::exchange(shown_.applied, applied) != applied;
    shown_.agreement = now;
    shown_.who = news_ ? news_->who : replica_->who();
    shown_.replicas = news_ ? news_->replicas : parts_.placement.replicas;
  }
  if (further) listeners_.wake();
  lead_state lead{now.term, {}, replica_->is_ready_to_lead() && !hand_over_ && !is_forming_ && !defers_to_stored_declaration()};
  lease_until_ms_ = lead.here ? lease_.until_ms(now.term) : 0;
  lead.node = lead.here ? parts_.owner.node : leader_name();
  {
    const std::lock_guard lock(lead_mutex_);
    if (lead == lead_) return;
    lead_ = std::move(lead);
  }
  lead_changed_.notify_all();
}

// Empty: none is known, or it is this one.
std::string shard_host::leader_name() const {
  const auto leader = names_.find(has_fresh_news() ? news_->leader : replica_->agreement().status().leader);
  return leader == names_.end() || leader->second == parts_.owner.node ? std::string() : leader->second;
}

// A leader with a lease answers by itself. Where it does not, the second time Raft is asked.
bool shard_host::ask_who_leads(std::uint64_t question) {
  auto& agreement = replica_->agreement();
  const auto leader = leader_name();
  if (!leader.empty() && (std::exchange(last_question_, question) != question || !has_replica_))
    return send(leader, read_channel, encode(question));
  lease_.asked(question, agreement.status().term, since_boot_ms());
  return agreement.read_index(question);
}

void shard_host::on_read(const std::string& node, std::string_view message) {
  const auto [question, index] = decode_read(message);
  if (index) return;  // take_read_at_once() has the answers
  const auto answer = [this, node, question = question](const std::optional<rejection>& why) {
    if (why || !replica_->is_ready_to_lead()) return;  // a replica that has begun anew meanwhile would tell index 0
    if (!is_voter(node)) tell_news_to(node);
    send(node, read_channel, encode(question, replica_->applied()));
  };
  if (!replica_->is_ready_to_lead()) return;  // it will ask again
  lease_wanted_ = true;
  if (since_boot_ms() < lease_until_ms_) return answer(std::nullopt);
  ask_majority(answer);
}

void shard_host::transfer_to(replica_id next) {
  lease_until_ms_ = 0;
  lease_.handed_over(replica_->agreement().status().term);
  replica_->agreement().transfer_to(next);
}

void shard_host::learn(const std::string& name, const node_row& row) {
  names_[row.replica] = name;
  if (name == parts_.owner.node || std::exchange(addresses_[name], row.address) == row.address) return;
  links_->set_peer(name, row.address);
  links_->remove_peer(row.address);  // a node that joins knows others by their addresses only
}

// On the links' thread: what needs nothing of the replica's, which may be waiting for the disk.
bool shard_host::take_at_once(const std::string& node, std::uint32_t channel, const std::string& message) {
  const auto entered = gate_.enter();
  if (!entered || !has_started_) return false;
  if (channel == read_channel) return take_read_at_once(node, message);
  if (channel != desk_channel && channel != reader_channel) return false;
  on_message(node, channel, message);
  return true;
}

// A node that gets news is answered behind them, by the replica's thread.
bool shard_host::take_read_at_once(const std::string& node, std::string_view message) try {
  const auto [question, index] = decode_read(message);
  if (index) {
    reads_.answer(question, *index);
    advance_reads();
    return true;
  }
  if (since_boot_ms() >= lease_until_ms_ || !is_voter(node)) return false;
  lease_wanted_ = true;
  send(node, read_channel, encode(question, readable_up_to_.load()));
  return true;
} catch (const decode_error&) { return false; }

bool shard_host::is_voter(const std::string& node) const {
  const std::lock_guard lock(shown_mutex_);
  const auto known = shown_.nodes.find(node);
  return known != shown_.nodes.end() && has(shown_.who.voters, known->second.replica);
}

void shard_host::on_message(const std::string& node, std::uint32_t channel, const std::string& message) try {
  switch (channel) {
    case raft_channel: return on_raft(node, message, false);
    case raft_with_state_channel: return on_raft(node, message, true);
    case desk_channel: return desk_->receive(node, message);
    case founding_channel: return on_founding(decode<founding_message>(message));
    case request_channel: return requests_->receive(node, message);
    case membership_channel: return consider(decode<announcement>(message));
    case report_channel: return on_report(node, decode<node_report>(message));
    case fault_channel: return faults_->receive(message);
    case renewal_channel: return renew(decode<renewal>(message));
    case read_channel: return on_read(node, message);
    case news_channel: return on_news(decode<shard_news>(message));
    case reader_channel:
      if (reader_) reader_->receive(node, message);
      return;
    case shard_message_channel:
      if (parts_.on_shard_message) parts_.on_shard_message(node, message);
      return;
    default: throw decode_error("there is no such channel");
  }
} catch (const decode_error& e) {
  telemetry::log(telemetry::level::warn, "a message of another node cannot be understood", {{"node", node}, {"why", e.what()}});
}

void shard_host::on_report(const std::string& node, const node_report& r) {
  members_.note_room(node, r.has_room);
  const std::lock_guard lock(shown_mutex_);
  reports_[node] = {r, steady_clock::now()};
}

void shard_host::on_founding(const founding_message& m) {
  if (m.name == parts_.owner.node) return;
  learn(m.name, m.row);
  if (cluster_id() != 0) {
    if (!m.word.knows.empty()) send(m.name, founding_channel, encode(founding_message{parts_.owner.node, own_, {}}));
  } else if (founding_ && m.word.knows.empty()) {
    founding_.reset();
  } else if (founding_) {
    founding_->meet(m.row.address, m.name);
    founding_->hear(m.name, m.word, steady_clock::now());
  }
}

void shard_host::on_raft(const std::string& node, const std::string& message, bool with_state) {
  const auto e = decode<envelope>(message);
  learn(node, e.from);
  members_.hear(e.from.replica, steady_clock::now());
  if (!with_state) return replica_->receive(e.payload);
  // Actors that still end write to the present state. The leader will offer one again.
  if (has_actors_) return;
  // The state that came takes the place of the present one at once, before yet another comes; and nobody may be reading that.
  const auto alone = state_.replacing();
  replica_->receive(e.payload, parts_.replica.directory / "incoming", e.snapshot);
  replica_->advance();
}

void shard_host::on_state(const std::filesystem::path& file) {
  const auto incoming = parts_.replica.directory / "incoming";
  storage::make_private_directories(incoming);
  storage::rename_durably(file, incoming / storage::data_file_name);
}

void shard_host::send_raft(const outgoing& o) {
  ++raft_messages_;
  const auto to = o.what.to;
  const auto name = names_.find(to);
  if (name == names_.end()) return post([this, to] { replica_->agreement().report_unreachable(to); });
  auto bytes = encode(envelope{own_, o.what.snapshot, o.what.payload});
  if (o.state.empty() && pacing_.may_hold(o.what.payload.size()))
    return pacing_.hold({name->second, std::move(bytes)}, steady_clock::now());
  const process::wake_batch together;
  send_notices();
  if (o.state.empty()) {
    if (!send(name->second, raft_channel, std::move(bytes))) post([this, to] { replica_->agreement().report_unreachable(to); });
    return;
  }
  links_->send_file(name->second, o.state / storage::data_file_name, "state",
                    [this, to, node = name->second, bytes = std::move(bytes)](const std::string& error) {
                      post([this, to, node, bytes, arrived = error.empty()] {
                        const bool sent = arrived && send(node, raft_with_state_channel, bytes);
                        replica_->agreement().report_snapshot(to, sent);
                      });
                    });
}

void shard_host::send_notices() {
  for (auto& [node, message] : pacing_.take_notices()) send(node, raft_channel, std::move(message));
}

std::vector<std::string> shard_host::reachable() const {
  std::vector<std::string> nodes;
  for (const auto& l : links_->state())
    if (l.up && l.node == l.answers_as) nodes.push_back(l.node);
  return nodes;
}

std::vector<std::string> shard_host::nodes() const {
  std::vector<std::string> all;
  const std::lock_guard lock(shown_mutex_);
  for (const auto& [name, row] : shown_.nodes) all.push_back(name);
  return all;
}

std::string shard_host::preferred_leader() const {
  const std::lock_guard lock(shown_mutex_);
  const auto placed = parts_.placement.among(shown_.nodes, shown_.drained);
  return placed.empty() ? std::string() : placed.front();
}

bool shard_host::takes_requests() const {
  const std::lock_guard lock(shown_mutex_);
  const auto own = shown_.nodes.find(parts_.owner.node);
  if (is_forming_ || own == shown_.nodes.end() || shown_.drained.contains(parts_.owner.node)) return false;
  const bool votes = has(shown_.who.voters, own->second.replica);
  if (shown_.replicas == 0) return votes;
  // A rolling restart waits for this. So after a start it is not ready while a shard lacks its vote.
  const auto placed = replica_placement{parts_.placement.shard, shown_.replicas}.among(shown_.nodes, shown_.drained);
  const auto has_vote = [this](const auto& n) { return has(shown_.who.voters, n.second.replica); };
  const bool is_missed = std::count_if(shown_.nodes.begin(), shown_.nodes.end(), has_vote) < std::ssize(placed) &&
                         std::count(placed.begin(), placed.end(), parts_.owner.node) > 0;
  if (own->second.address == own_.address && (votes ? has_replica_.load() : !is_missed)) has_done_its_part_ = true;
  return has_done_its_part_;
}

void shard_host::await_linearizable(read_handler go) {
  if (since_boot_ms() < lease_until_ms_) {
    lease_wanted_ = true;
    return go(std::nullopt);
  }
  reads_.gather(std::move(go));
  const auto ask = [this] {
    reads_.close(steady_clock::now(), since_boot_ms());
    advance_reads();
  };
  process::wake_batch::wake(&reads_, gate_.guard(ask));
}

// Any thread may send a question to another leader for the first time. The replica's thread sends repeats, and asks Raft.
void shard_host::advance_reads() {
  const auto ask = [this](std::uint64_t question) {
    std::unique_lock lock(lead_mutex_);
    const auto leader = lead_.here ? std::string() : lead_.node;
    lock.unlock();
    if (!leader.empty() && std::exchange(last_question_, question) != question && send(leader, read_channel, encode(question))) return true;
    post([] {});
    return false;
  };
  reads_.advance(ask, steady_clock::now());
}

void shard_host::ask_majority(read_handler go) {
  post([this, go = std::move(go)] { reads_.gather([this, go](const std::optional<rejection>& why) { post([go, why] { go(why); }); }); });
}

std::int64_t shard_host::lag_ms() noexcept {
  state_age_wanted_ = true;
  const auto current_at_ms = reads_.current_at_ms();
  return current_at_ms < 0 ? unknown_lag_ms : since_boot_ms() - current_at_ms;
}

void shard_host::commit(std::string_view changes) {
  std::promise<proposal_result> result;
  post([this, changes, &result] {
    replica_->propose(
        changes, [&result](proposal_result r) { result.set_value(r); }, acting_term_);
  });
  if (result.get_future().get() != proposal_result::committed) throw lost_lead();
}

void shard_host::confirm_lead() {
  enum class answer { leads, lost, unknown };
  for (auto said = answer::unknown; said != answer::leads;) {  // a leader without a majority steps down by itself
    std::promise<answer> result;
    ask_majority([this, &result](const std::optional<rejection>& why) {
      const auto now = replica_->agreement().status();
      const bool leads = now.as == role::leader && now.term == acting_term_;
      result.set_value(!leads ? answer::lost : why ? answer::unknown : answer::leads);
    });
    said = result.get_future().get();
    if (said == answer::lost) throw lost_lead();
  }
}

nlohmann::json shard_host::status() const {
  const auto all = links_->state();
  std::unique_lock lock(shown_mutex_);
  auto v = shown_;
  for (const auto& [name, r] : reports_)
    if (steady_clock::now() - r.at < report_is_old) v.reports[name] = r.of;
  lock.unlock();
  for (const auto& l : all) v.links[l.node] = l;
  return show(v);
}

void shard_host::show_metrics() {
  auto& m = *metrics_;
  metrics_refresh_ = m.add_refresh([this, leads = m.make_gauge("crema_cluster_leads", "1 while this node leads the cluster"),
                                    term = m.make_gauge("crema_cluster_term", "Which lead it is: it grows with each fail-over"),
                                    applied = m.make_gauge("crema_cluster_applied", "How far this node's copy has come in the common log"),
                                    load = m.make_gauge("crema_cluster_load", "Share of its processors' time that this node takes"),
                                    nodes = m.make_gauge("crema_cluster_nodes", "Nodes of the cluster, as this one knows them"),
                                    up = m.make_gauge("crema_cluster_links_up", "Other nodes that this one reaches")]() mutable {
    const auto all = links_->state();
    up.set(static_cast<double>(std::count_if(all.begin(), all.end(), [](const auto& l) { return l.up; })));
    const std::lock_guard lock(shown_mutex_);
    leads.set(shown_.agreement.as == role::leader ? 1 : 0);
    nodes.set(static_cast<double>(shown_.nodes.size()));
    term.set(static_cast<double>(shown_.agreement.term));
    applied.set(static_cast<double>(shown_.applied));
    load.set(static_cast<double>(reports_[parts_.owner.node].of.load_permille) / 1000);
  });
}

void shard_host::follow_lead() {
  running_actors actors;
  lead_state now;
  const auto failed = [this](const std::string& why) {
    const std::lock_guard lock(lead_mutex_);
    actors_failure_ = why;
    lead_changed_.notify_all();
  };
  for (;;) {
    {
      std::unique_lock lock(lead_mutex_);
      const auto changed = [&] { return ending_ || lead_ != now; };
      lead_changed_.wait(lock, [&] { return changed() || !actors_failure_.empty(); });
      // Actors that lost their lead fail a moment before its end is known here.
      if (!lead_changed_.wait_for(lock, 1s, changed)) break;
      now = ending_ ? lead_state{lead_.term, {}, false} : lead_;
    }
    desk_->set_leader({now.term, now.here ? std::string() : now.node, nullptr});
    if (actors.door) {
      actors.stop();
      actors = {};
      desk_->node_ended();
    }
    has_actors_ = now.here;
    {
      const std::lock_guard lock(lead_mutex_);
      actors_failure_.clear();
      if (ending_) return;
    }
    if (!now.here) {
      post([this] {
        if (!hand_over_) return;
        transfer_to(hand_over_->to);
        hand_over_->until = std::min(hand_over_->until, steady_clock::now() + 2s);  // Raft gives up sooner: then this node leads on
      });
      continue;
    }
    acting_term_ = now.term;
    try {
      actors = parts_.start_actors(state_, failed);
      desk_->set_leader({now.term, now.node, actors.door});
      telemetry::log(telemetry::level::info, "this node leads", {{"term", std::to_string(now.term)}});
    } catch (const std::exception& e) { failed(e.what()); }
  }
  parts_.on_failure(actors_failure_);
}

}  // namespace crema::cluster
