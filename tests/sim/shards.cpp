#include "tests/sim/shards.hpp"

#include <array>
#include <caf/send.hpp>
#include <functional>
#include <map>
#include <memory>
#include <ranges>
#include <set>
#include <stdexcept>
#include <utility>
#include <vector>

#include "actors/network/journal_message.hpp"
#include "actors/supervision/services.hpp"
#include "actors/transactions/remote/ask_message.hpp"
#include "recovery/restore/restore.hpp"
#include "storage/journal/stored_journal.hpp"
#include "storage/kv/directory/data_directory.hpp"
#include "storage/kv/memory/memory_store.hpp"
#include "storage/layout/layout.hpp"
#include "storage/layout/open_records.hpp"
#include "storage/maintenance/restore_cut.hpp"
#include "storage/write_set.hpp"
#include "testkit/rng.hpp"
#include "testkit/sim/canary.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/virtual_node.hpp"
#include "tests/sim/faulty_cluster.hpp"
#include "tests/sim/people_who_call.hpp"

namespace crema::sim {

using std::chrono::milliseconds;

namespace {

using namespace calls;

void copy_rows(const storage::store& from, storage::store& to) {
  const auto now = from.read();
  const auto tx = to.write();
  for (std::size_t i = 0; i < storage::table_count; ++i) {
    const auto t = static_cast<storage::table>(i);
    for (const auto at = now->open(t); at->next();) tx->put(t, at->key(), at->value());
  }
  tx->commit();
}

// A copy of a leader's state. Its commits return immediately, and are replicated later or never.
class store_ahead_of_majority final : public storage::wrapping_store {
 public:
  using proposer = std::function<void(std::string_view changes)>;
  store_ahead_of_majority(const storage::store& state, proposer propose)
      : wrapping_store(storage::make_memory_store()), propose_(std::move(propose)) {
    copy_rows(state, *below_);
  }
  std::unique_ptr<storage::write_transaction> write() override { return std::make_unique<proposing>(below_->write(), propose_); }

 private:
  class proposing final : public storage::wrapping_transaction {
   public:
    proposing(std::unique_ptr<write_transaction> below, const proposer& propose)
        : wrapping_transaction(std::move(below)), propose_(propose) {}
    void put(storage::table t, std::string_view key, std::string_view value) override { add({t, key, value}); }
    void erase(storage::table t, std::string_view key) override { add({t, key, std::nullopt}); }
    void commit() override {
      below_->commit();
      propose_(changes_);
    }

   private:
    void add(const storage::change& c) {
      storage::append_change(changes_, c);
      storage::apply_change(*below_, c);
    }
    const proposer& propose_;
    std::string changes_;
  };
  const proposer propose_;
};

const storage::progress_handler quiet = [](const std::string&, std::uint64_t) {};

using shard_stores = std::vector<std::unique_ptr<storage::store>>;

void forget_arrivals(storage::store& disk, shard_id shards) {
  const auto t = disk.write();
  for (shard_id from = 0; from < shards; ++from) t->erase(storage::table::meta, storage::arrivals_key(from, stored_id_of("person")));
  t->commit();
}

void lose_commit_decisions(storage::store& disk) {
  const auto types = people_who_call().catalog();
  const auto open = storage::read_open_records(*disk.read(), types);
  const auto t = disk.write();
  for (const auto& r : open)
    if (r->commit_decision) t->erase(storage::table::outbox, storage::open_key(*r, types));
  t->commit();
}

void abort_old_transactions(actors::services& participant) {
  constexpr std::int64_t patience_ms = 100;
  participant.transactions.with([&](kernel::protocol& shard) {
    for (const auto& c : shard.participant.joined())
      if (participant.time.steady_ms() - c->since_ms > patience_ms) shard.participant.on_abort(c->id);
  });
}

testing::shard_message without_causes(testing::shard_message m, const type_catalog& types) {
  if (!m.responds_to<actors::journal_request>()) return m;
  auto piece = actors::journal_piece::decode(m.envelope.payload);
  const auto records = piece.decode_records(m.from(), types);
  piece.records.clear();
  for (const auto& whole : records) {
    auto r = *whole;
    r.causes.clear();
    r.arrived_from.reset();
    piece.add(r.sequence, r.partition, storage::encode_body(r, types));
  }
  m.envelope.payload = piece.encode();
  return m;
}

std::unique_ptr<storage::store> copy_of(const storage::store& disk) {
  auto copy = storage::make_memory_store();
  copy_rows(disk, *copy);
  return copy;
}

// Where the shards run.
class shard_site {
 public:
  virtual ~shard_site() = default;
  virtual void take_step() = 0;
  /// Null if the shard has no leader.
  virtual testing::virtual_node* actors_of(shard_id shard) = 0;
  virtual void ask(command_request r, response_handler on_answer) = 0;
  /// Copies the running shards. The backup contains every change that was acknowledged before it began.
  virtual shard_stores back_up(const std::function<void()>& meanwhile) = 0;
  /// Ends all faults and runs until idle.
  virtual void settle() = 0;

 protected:
  explicit shard_site(shard_id shards) : shards_(shards) {}

  // `lacks` describes the unmet condition, or returns an empty string when done.
  void await(const std::function<std::string()>& lacks, std::chrono::minutes limit = std::chrono::minutes(1)) {
    for (const auto end = now_ + limit; !lacks().empty(); take_step())
      if (now_ >= end) throw std::runtime_error("after " + std::to_string(limit.count()) + " min, " + lacks());
  }
  std::string actors_lack() {
    std::vector<testing::virtual_node*> leaders;
    for (shard_id shard = 0; shard < shards_; ++shard) {
      auto* const n = leaders.emplace_back(actors_of(shard));
      if (n == nullptr) return "shard " + std::to_string(shard) + " has no leader";
    }
    const auto lacks = why_not_converged(leaders);
    return lacks.empty() && std::ranges::any_of(leaders, [](auto* n) { return has_work(*n); }) ? "a node still has work" : lacks;
  }

  const shard_id shards_;
  milliseconds now_{0};
};

// Each shard is one store in memory. So a run is short, and the messages between shards meet many faults.
class unreplicated_shards final : public shard_site {
 public:
  unreplicated_shards(const shards_plan& plan, actors::runtime_settings settings, shard_stores disks, shards_run& out)
      : shard_site(plan.shards),
        random_(plan.seed),
        broken_(plan.broken),
        out_(out),
        shard_map_([this](shard_id s) -> const storage::store& { return *machines_[s].disk; }, shards_, people_who_call()) {
    for (shard_id shard = 0; shard < shards_; ++shard) {
      auto& m = machines_.emplace_back();
      m.disk = disks.empty() ? storage::make_memory_store() : std::move(disks[shard]);
      if (broken_ == shards_canary::send_before_durable) m.disk = m.sick = make_canary_disk(m.disk, canary::acknowledge_before_commit);
      settings.place = {shard, shards_};
      settings.seed = plan.seed + shard;
      m.node = std::make_unique<testing::virtual_node>(people_who_call(), settings, m.disk);
      m.node->connect([this](const testing::shard_message& sent) { send(sent); });
      m.node->shard_map = &shard_map_;
      m.node->clock().jump(milliseconds(random_.below(50)));
    }
    for (auto& m : machines_) m.node->start();
  }
  ~unreplicated_shards() override {
    for (auto& m : machines_) m.node->stop();
  }

  void take_step() override {
    auto& m = machines_[random_.below(shards_)];
    if (!m.node->failed_with.empty() && !std::exchange(m.has_failed, true)) out_.found.add("a shard stops: ", m.node->failed_with);
    if (is_troubled_ && random_.one_in(600) && !m.has_failed) crash(m);
    if (broken_ == shards_canary::abort_on_timeout) abort_old_transactions(m.node->shared());
    if ((!random_.one_in(10) && run_random_actor(*m.node, random_)) || commit(m)) return;
    ++now_;
    for (auto& each : machines_) each.node->pass_time(milliseconds(1));
    while (!under_way_.empty() && under_way_.begin()->first <= now_) under_way_.extract(under_way_.begin()).mapped()();
  }
  testing::virtual_node* actors_of(shard_id shard) override { return machines_[shard].node.get(); }
  void ask(command_request r, response_handler on_answer) override {
    auto& at = machines_[r.id ? shard_map_.of(0, *r.id) : random_.below(shards_)];
    at.node->node().ask(std::move(r), std::move(on_answer));
  }
  shard_stores back_up(const std::function<void()>& meanwhile) override {
    shard_stores copies;
    for (auto& m : machines_) {
      for (auto steps = random_.below(1000); steps > 0; --steps) {
        meanwhile();
        take_step();
      }
      copies.push_back(copy_of(*m.disk));
    }
    return copies;
  }
  void settle() override {
    is_troubled_ = false;
    await([this] { return actors_lack(); });
  }

 private:
  struct machine {
    std::shared_ptr<storage::store> disk;
    std::shared_ptr<canary_disk> sick;  // null if the disk is healthy
    std::unique_ptr<testing::virtual_node> node;
    std::vector<testing::shard_message> asks;  // some come once more after a crash
    std::uint64_t incarnation = 0;             // of its ask server, as it was last heard; only for a canary
    bool has_failed = false;
  };

  // The canary loses a commit that has nothing but intents, after their replies have left.
  bool commit(machine& m) {
    if (broken_ != shards_canary::reply_before_commit || !is_troubled_ || !m.node->failed_with.empty() || !random_.one_in(10))
      return m.node->commit();
    const auto durable = m.node->shared().journal.durable();
    auto before = copy_of(*m.disk);
    if (!m.node->commit()) return false;
    auto records = read_journal(*m.disk, m.node->system());
    std::erase_if(records, [&](const auto& r) { return r.sequence < durable; });
    if (records.empty() || !std::ranges::all_of(records, [](const auto& r) { return static_cast<bool>(r.intent); })) return true;
    m.node->run_actors();
    m.node->crash_and_replace_store(m.disk = std::move(before));
    return true;
  }
  void crash(machine& m) {
    ++out_.kills;
    m.node->stop();
    if (broken_ == shards_canary::lose_commit_decisions) lose_commit_decisions(*m.disk);
    if (m.sick) m.sick->crash()(*m.sick);
    if (broken_ == shards_canary::forget_arrivals) forget_arrivals(*m.disk, shards_);
    m.node->start();
    for (auto n = std::min<std::size_t>(m.asks.size(), 4); n > 0; --n) send(m.asks[random_.below(m.asks.size())]);
  }
  void carry(const testing::shard_message& m) {
    const auto arrive = [this, m] { machines_[m.to()].node->receive(m); };
    if (is_troubled_ && random_.one_in(6)) {
      ++out_.lost;
      return;
    }
    const auto delay = [this] { return milliseconds(1 + random_.below(is_troubled_ && random_.one_in(10) ? 2000 : 4)); };
    under_way_.emplace(now_ + delay(), arrive);
    if (!is_troubled_ || !random_.one_in(6)) return;
    under_way_.emplace(now_ + delay(), arrive);
    ++out_.doubled;
  }
  void readdress_asks(testing::shard_message& m) {
    if (m.responds_to<actors::ask_server_probe>())
      machines_[m.from()].incarnation = actors::server_incarnation::decode(m.envelope.payload).number;
    if (!m.is<actors::to_ask_server>() && !m.is<actors::to_ask_client>()) return;
    auto content = actors::ask_message::decode(m.envelope.payload);
    for (auto& item : content.items)
      if (m.is<actors::to_ask_client>())
        machines_[m.from()].incarnation = item.server;
      else
        item.server = machines_[m.to()].incarnation;
    m.envelope.payload = content.encode();
  }
  void send(testing::shard_message m) {
    if (broken_ == shards_canary::accept_old_asks) readdress_asks(m);
    if (broken_ == shards_canary::project_without_causes) m = without_causes(std::move(m), machines_[0].node->system().catalog());
    if (m.is<actors::to_ask_server>() && actors::ask_message::decode(m.envelope.payload).items.front().is == actors::ask_message::kind::ask)
      machines_[m.to()].asks.push_back(m);
    carry(m);
  }

  testing::rng random_;
  const std::optional<shards_canary> broken_;
  shards_run& out_;
  storage::shard_map shard_map_;
  std::vector<machine> machines_;
  std::multimap<milliseconds, std::function<void()>> under_way_;  // by arrival time
  bool is_troubled_ = true;
};

class replicated_shards final : public shard_site {
 public:
  replicated_shards(const shards_plan& plan, const actors::runtime_settings& settings, shard_stores restored, shards_run& out)
      : shard_site(plan.shards),
        random_(plan.seed),
        broken_(plan.broken),
        found_(out.found),
        restored_(std::move(restored)),
        cluster_({.system = std::make_shared<const system_declaration>(people_who_call()),
                  .actors = settings,
                  .seed = random_.below(simulated_cluster::never),
                  .nodes = plan.nodes,
                  .shards = shards_,
                  .replicas = random_.one_in(3) ? 2U : 3U,
                  .before_start = std::bind_front(&replicated_shards::before_start, this)},
                 broken_ == shards_canary::hold_lease_too_long, out) {
    next_read_.may_be_partial = !broken_ && plan.seed % 2 == 0;
  }

  void take_step() override {
    if (cluster_->take_step(random_, 10)) return;
    now_ += moment;
    cluster_.run_briefly();
    if (auto& m = any(); random_.one_in(5) && has_ended(reading_) && m.runs() && !m.stopping.valid())
      reading_ = m.life->start_task([this, &m] { read_events(m.member->facade()); });
  }
  testing::virtual_node* actors_of(shard_id shard) override { return cluster_->actors_of(shard); }
  void ask(command_request r, response_handler on_answer) override {
    if (auto& m = any(); m.runs()) m.member->facade().ask(std::move(r), std::move(on_answer));
  }
  // A node begins all copies at nearly the same time. So one comes from a later backup, as if it had been delayed. After a longer delay
  // than restore_cut::omitted_max, a restore takes the other shards for damaged, and may keep records without their causes.
  shard_stores back_up(const std::function<void()>& meanwhile) override {
    const auto [first, first_began] = take_backup(meanwhile);
    for (auto steps = random_.below(500); steps > 0; --steps) {
      meanwhile();
      take_step();
    }
    const auto later = take_backup(meanwhile).directory;
    const bool is_soon_after = now_ - first_began < storage::restore_cut::omitted_max * 3 / 4;  // a clock may run fast
    const auto delayed = is_soon_after ? random_.below(shards_ + 1) : shards_;
    shard_stores copies;
    for (shard_id shard = 0; shard < shards_; ++shard) copies.push_back(copy_of(*open_shard(shard == delayed ? later : first, shard)));
    return copies;
  }
  void settle() override {
    cluster_.heal();
    await([this] {
      const auto lacks = cluster_->why_not_converged();  // first, because it tells why a node is down
      return !lacks.empty() ? lacks : cluster_->has_work() ? "a node still has work" : actors_lack();
    });
    cluster_.check();
    check_events_read();
  }

 private:
  // A failure ends the task with its exception, and the next read begins at the same place.
  void read_events(const system_facade& facade) {
    const auto page = facade.events(next_read_);
    for (const auto& e : page.events) offsets_read_.push_back(e.offset);
    next_read_.continue_after(page);
    next_read_.trail.reset();  // the next read may be at another node
  }
  std::set<std::uint64_t> recorded_offsets() {
    std::set<std::uint64_t> recorded;
    for (shard_id shard = 0; shard < shards_; ++shard)
      for (const auto& r : read_journal(*actors_of(shard)->disk(), people_who_call()))
        for (std::size_t i = 0; i < r.events.size(); ++i) recorded.insert((r.sequence + i) * shards_ + shard);
    return recorded;
  }
  void check_events_read() {
    const auto is_read = [&](std::uint64_t offset) { return offset < next_read_.position().from_in(offset % shards_); };
    std::set<std::uint64_t> recorded;
    // A node may still be forwarding a command, so the journals can grow while the reader catches up.
    for (auto latest = recorded_offsets(); latest != recorded; latest = recorded_offsets()) {
      recorded = std::move(latest);
      await([&] { return std::ranges::all_of(recorded | std::views::reverse, is_read) ? "" : "a reader of events is held back"; });
    }
    std::vector expected(recorded.begin(), recorded.end());
    if (next_read_.may_be_partial)  // only each shard has an order
      for (auto* const offsets : {&expected, &offsets_read_})
        std::ranges::stable_sort(*offsets, {}, [this](std::uint64_t offset) { return offset % shards_; });
    found_.expect(offsets_read_ == expected, "a reader has got ", offsets_read_.size(), " of ", recorded.size(),
                  " events, or in another order");
    await([this] { return has_ended(reading_) && !cluster_->has_work() ? actors_lack() : "a node still has work"; });
  }

  struct taken_backup {
    std::filesystem::path directory;
    milliseconds began{0};
  };

  // Retries until a backup succeeds despite the faults.
  taken_backup take_backup(const std::function<void()>& meanwhile) {
    const auto made = std::make_shared<taken_backup>();
    milliseconds asks_at{0};
    const auto lacks = [&] {
      meanwhile();
      if (auto& m = any(); made->directory.empty() && now_ >= asks_at && m.runs() && !m.stopping.valid()) {
        asks_at = now_ + std::chrono::seconds(3);
        const taken_backup attempt{backups_.path / std::to_string(now_.count()), now_};
        auto& facade = m.member->facade();
        const auto begin = [&facade, made, attempt](const std::optional<rejection>& stale) {
          if (!stale) facade.backup({attempt.directory}, [=](const std::optional<rejection>& why) { *made = why ? *made : attempt; });
        };
        shards_ > 1 ? begin(std::nullopt) : facade.await_linearizable(begin);  // a single shard is backed up from local state
      }
      return made->directory.empty() ? "no backup was made" + failed_starts() : "";
    };
    await(lacks, std::chrono::minutes(10));
    return *made;
  }
  simulated_cluster::machine& any() { return cluster_->machines()[random_.below(cluster_->machines().size())]; }
  std::string failed_starts() {
    std::string all;
    for (const auto& m : cluster_->machines())
      if (!m.has_started) all += "; " + name_of_node(m.index) + " does not start: " + m.failure;
    return all;
  }
  std::unique_ptr<storage::store> open_shard(const std::filesystem::path& directory, shard_id shard) const {
    return storage::open_state_store(directory / storage::name_of_shard(shard), simulated_cluster::store_options());
  }

  // The first node bootstraps a cluster from restored data, as described in docs/how-to/scale.md.
  void before_start(simulated_cluster::machine& m, cluster::node_dependencies& p) {
    if (!restored_.empty()) p.cluster.join.clear();
    for (shard_id shard = 0; const auto& data : std::exchange(restored_, {})) copy_rows(*data, *open_shard(p.directory, shard++));
    p.start_actors = [this, &m, start = p.start_actors](std::shared_ptr<storage::store> state, auto parts, const auto& settings) {
      auto& host = m.member->host(settings.place.shard);
      const auto propose = [&m, &host](std::string_view changes) {
        m.life->start_task([&host, c = std::string(changes)] { host.commits().commit(c); });
      };
      if (broken_ == shards_canary::send_before_durable) state = std::make_shared<store_ahead_of_majority>(*state, propose);
      if (broken_ == shards_canary::forget_arrivals) forget_arrivals(*state, shards_);
      if (broken_ == shards_canary::lose_commit_decisions) lose_commit_decisions(*state);
      return start(std::move(state), std::move(parts), settings);
    };
  }

  testing::rng random_;
  const std::optional<shards_canary> broken_;
  violations& found_;
  shard_stores restored_;
  event_query next_read_;
  std::vector<std::uint64_t> offsets_read_;
  std::shared_future<void> reading_;
  const tests::temporary_directory backups_{testing::scratch_root()};
  faulty_cluster cluster_;
};

class world {
 public:
  world(const shards_plan& plan, shards_run& out) : random_(plan.seed), plan_(plan), out_(out) {
    settings_.partitions = static_cast<std::uint16_t>(1 + random_.below(3));
    settings_.restart_intensity = 1000;
    settings_.poison_attempts = 100;
    begin({});
  }

  void run() {
    const int steps = plan_.nodes > 1 ? 8000 : 4000;  // a cluster uses most steps internally
    const auto moves_at = random_.one_in(2) || plan_.broken == shards_canary::back_up_without_cut ? steps / 2 : 0;
    for (int step = 1; step <= steps; ++step) {
      perhaps_ask();
      if (random_.one_in(300)) kill_an_actor();
      if (step == moves_at) restore_a_backup(static_cast<shard_id>(1 + random_.below(4)));
      site_->take_step();
    }
    for (const auto& [who, all] : answered_)
      out_.transactions += static_cast<std::uint64_t>(std::ranges::count_if(all, [](const said& one) { return legs_of(one.serial) > 0; }));
    site_->settle();
    check();
  }

 private:
  using pair = std::pair<std::uint64_t, std::uint64_t>;  // sender and receiver
  struct said {
    std::int64_t serial = 0;
    std::uint64_t offset = 0;  // among the events of all shards
    friend bool operator==(const said& a, const said& b) { return a.serial == b.serial; }
  };
  using sayings = std::map<pair, std::vector<said>>;

  void begin(shard_stores restored) {
    plan_.seed = random_.below(simulated_cluster::never);
    if (plan_.nodes > 1)
      site_ = std::make_unique<replicated_shards>(plan_, settings_, std::move(restored), out_);
    else
      site_ = std::make_unique<unreplicated_shards>(plan_, settings_, std::move(restored), out_);
  }

  void restore_a_backup(shard_id into) {
    const auto answered = answered_;
    const auto people = people_;
    auto copies = site_->back_up([this] { perhaps_ask(); });
    site_.reset();
    if (plan_.broken == shards_canary::back_up_without_cut)
      for (auto& copy : copies) {
        const auto tx = copy->write();
        tx->put(storage::table::meta, storage::next_sequence_key(), storage::number_key(1U << 30U));
        tx->commit();
      }
    shard_stores disks(plan_.shards = into);
    for (auto& d : disks) d = storage::make_memory_store();
    recovery::restore(storage::data_source(copies), storage::data_target(disks), people_who_call(), plan_.seed, {}, quiet);
    begin(std::move(disks));
    answered_ = answered;
    people_ = people;
    ++out_.restored;
  }

  shard_id some_shard() { return static_cast<shard_id>(random_.below(plan_.shards)); }

  // A person calls one who has called before. The first ones call themselves.
  void perhaps_ask() {
    if (!random_.one_in(plan_.nodes > 1 ? 50 : 25)) return;
    const auto number = ++calls_;
    ++out_.calls;
    const auto whom = people_.empty() ? 0 : people_[random_.below(people_.size())];
    command_request r;
    if (people_.size() >= std::size_t{2} * plan_.shards) r.id = people_[random_.below(people_.size())];
    r.command = value::of(compose<call>(peer{static_cast<std::int64_t>(whom)}, serial{static_cast<std::int64_t>(number)}));
    site_->ask(std::move(r), [this, number, whom](const command_response& a) {
      if (a.rejected) return;
      answered_[{a.resource.id, whom != 0 ? whom : a.resource.id}].push_back({static_cast<std::int64_t>(number), 0});
      if (a.resource.version == 1) people_.push_back(a.resource.id);
    });
  }

  void kill_an_actor() {
    auto* const n = site_->actors_of(some_shard());
    if (n == nullptr) return;
    auto& all = n->shared().directory;
    const std::array victims{
        all.arrivals.get(),           all.relay(storage::queue_to_shard(static_cast<std::uint16_t>(random_.below(3)), some_shard())).get(),
        all.ask_client.get(),         all.ask_server.get(),
        all.journal_server.get(),     all.invariant_checker.get(),
        all.global_projector(0).get()};
    if (const auto& victim = victims[random_.below(victims.size())]) caf::anon_send_exit(victim, caf::exit_reason::kill);
  }

  void check() {
    sayings calls, hears, thanks;
    std::vector<testing::virtual_node*> leaders;
    std::vector<storage::journal_record> journal;
    for (shard_id shard = 0; shard < plan_.shards; ++shard) {
      const auto& n = *leaders.emplace_back(site_->actors_of(shard));
      const auto records = read_journal(*n.disk(), n.system());
      journal.insert(journal.end(), records.begin(), records.end());
      for (const auto& r : records)
        for (const auto& e : r.events) {
          const auto offset = r.sequence * plan_.shards + shard;
          const auto note = [&](sayings& all, const auto* of, bool to_me) {
            if (of == nullptr) return;
            const auto other = static_cast<std::uint64_t>(of->peer);
            all[to_me ? pair{other, r.subject.id} : pair{r.subject.id, other}].push_back({of->serial, offset});
          };
          note(calls, e.as<called>(), false);
          note(hears, e.as<heard>(), true);
          note(thanks, e.as<thanked>(), false);  // for a call to that peer
        }
    }
    verify_shards(leaders, out_.found);
    check_transactions(journal, leaders.front()->node());
    compare(calls, hears, "heard");
    compare(hears, thanks, "thanked for");
    for (const auto& [who, all] : answered_)
      for (const auto& one : all)
        out_.found.expect(std::find(calls[who].begin(), calls[who].end(), one) != calls[who].end(), "call ", one.serial, " of ", who.first,
                          " was answered, and is gone");
  }
  void check_transactions(const std::vector<storage::journal_record>& journal, const actors::shard& first_shard) {
    struct steps {
      std::int64_t calls = 0, charges = 0, connections = 0;
    };
    std::map<std::int64_t, steps> by_serial;
    for (const auto& r : journal) {
      out_.crossing += r.intent ? 1 : 0;
      out_.dropped += r.events.empty() && r.subject.id != 0 && !r.consumed.empty() && r.consumed.front().is_open_record() ? 1 : 0;
      for (const auto& e : r.events) {
        const auto add = [&](const auto* of, std::int64_t steps::*to) {
          if (of != nullptr) ++(by_serial[of->serial].*to);
        };
        add(e.as<called>(), &steps::calls);
        add(e.as<charged>(), &steps::charges);
        add(e.as<connected>(), &steps::connections);
      }
    }
    for (const auto& [number, s] : by_serial) {
      out_.found.expect(s.charges == legs_of(number) * s.calls && s.connections == s.charges, "call ", number,
                        " is half done: it was made ", s.calls, " times, with ", s.charges, " charges and ", s.connections, " connections");
      const auto row = first_shard.get({true, 0}, static_cast<std::uint64_t>(number));
      const auto seen = row ? *row->row.as<progress>() : progress{};
      out_.found.expect(seen.calls == s.calls && seen.thanks == s.calls && seen.charges == legs_of(number) * s.calls, "the view has ",
                        seen.calls, " calls, ", seen.thanks, " thanks and ", seen.charges, " charges of call ", number, ", which was made ",
                        s.calls, " times");
      out_.found.expect(seen.early == 0, "the view has got an event of call ", number, " before its cause");
    }
  }
  void compare(const sayings& causes, const sayings& effects, std::string_view what) {
    for (const auto& [who, all] : causes) {
      const auto found = effects.find(who);
      const auto& those = found == effects.end() ? std::vector<said>() : found->second;
      out_.found.expect(those == all, who.first, " called ", who.second, " ", all.size(), " times, which was ", what, " ", those.size(),
                        " times, or in another order");
      for (std::size_t i = 0; i < std::min(all.size(), those.size()); ++i)
        out_.found.expect(all[i].offset < those[i].offset, "call ", all[i].serial, " was ", what, " before it was made");
    }
    for (const auto& [who, all] : effects)
      out_.found.expect(causes.contains(who), who.second, " has ", all.size(), " calls of ", who.first, ", who never called");
  }

  testing::rng random_;
  shards_plan plan_;  // of the present site
  actors::runtime_settings settings_;
  shards_run& out_;
  std::uint64_t calls_ = 0;
  std::vector<std::uint64_t> people_;  // known to exist
  sayings answered_;
  std::unique_ptr<shard_site> site_;  // declared last: it sends responses until it is destroyed
};

}  // namespace

void run_shards(const shards_plan& plan, shards_run& out) try { world(plan, out).run(); } catch (const std::runtime_error& e) {
  out.found.add(e.what());
}

}  // namespace crema::sim
