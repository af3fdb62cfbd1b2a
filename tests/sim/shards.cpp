#include "tests/sim/shards.hpp"

#include <caf/send.hpp>
#include <functional>
#include <map>
#include <memory>
#include <stdexcept>
#include <utility>
#include <vector>

#include <crema/system_builder.hpp>
#include "storage/maintenance/maintenance.hpp"
#include "storage/memory/memory_store.hpp"
#include "storage/tables/layout.hpp"
#include "storage/write_set.hpp"
#include "testkit/chance.hpp"
#include "testkit/sim/canary.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/sites/node_steps.hpp"
#include "testkit/virtual_node.hpp"
#include "tests/sim/shard_nodes.hpp"

namespace crema::sim {

using std::chrono::milliseconds;

namespace {

struct peer {
  std::int64_t peer = 0;
  static field_list fields() { return {field<&peer::peer>("peer")}; }
};
struct serial {
  std::int64_t serial = 0;
  static field_list fields() { return {field<&serial::serial>("serial")}; }
};

struct called : event<"Called", peer, serial> {};
struct heard : event<"Heard", peer, serial> {};
struct thanked : event<"Thanked", peer, serial> {};
struct person : state<"person", peer, serial> {};

struct call : command<"call", peer, serial> {};
struct hear : command<"hear", peer, serial> {};
struct thank : command<"thank", peer, serial> {};

result<outcome> decide(const person&, const call& c, const given&) { return record_event<called>(c); }
result<outcome> decide(const person&, const hear& c, const given&) { return record_event<heard>(c); }
result<outcome> decide(const person&, const thank& c, const given&) { return record_event<thanked>(c); }

// To whom it was said, by whoever says it.
template <class Command>
auto from_me() {
  return [](const auto& e, const event_meta& m) { return compose<Command>(peer{m.number()}, static_cast<const serial&>(e)); };
}

system_declaration people_who_call() {
  system_builder s("calls");
  s.context<person>("person", "person", "persons")
      .handles<call, hear, thank>()
      .records<called, heard, thanked>()
      .on_create<call>()
      .on_patch<call>();
  s.whenever<called>().tell<hear>(from_me<hear>()).at(&peer::peer);
  s.whenever<heard>().tell<thank>(from_me<thank>()).at(&peer::peer);
  return std::move(s).build();
}

// A copy of a leader's state. Its commits return at once, and the other replicas hear of them later, or never.
class store_ahead_of_majority final : public storage::wrapping_store {
 public:
  using proposer = std::function<void(std::string_view changes)>;
  store_ahead_of_majority(const storage::store& state, proposer propose)
      : wrapping_store(storage::make_memory_store()), propose_(std::move(propose)) {
    copy_rows(state, *below_);
  }
  std::unique_ptr<storage::transaction> write() override { return std::make_unique<proposing>(below_->write(), propose_); }

 private:
  class proposing final : public storage::wrapping_transaction {
   public:
    proposing(std::unique_ptr<transaction> below, const proposer& propose) : wrapping_transaction(std::move(below)), propose_(propose) {}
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

class world {
 public:
  world(const shards_plan& plan, shards_run& out)
      : random_(plan.seed), plan_(plan), partitions_(static_cast<std::uint16_t>(1 + random_.below(3))), out_(out) {
    std::vector<std::unique_ptr<storage::store>> disks(plan.shards);
    for (auto& d : disks) d = storage::make_memory_store();
    begin(std::move(disks));
  }

  void run() {
    const int steps = nodes_ ? 2000 : 4000;  // with replicas, each commit takes time
    const auto moves_at = random_.one_in(2) || plan_.broken == shards_canary::back_up_without_cut ? steps / 2 : 0;
    for (int step = 1; step <= steps; ++step) {
      if (random_.one_in(25)) ask();
      if (random_.one_in(200)) make_trouble();
      if (step == moves_at) restore_a_backup(static_cast<shard_id>(1 + random_.below(4)));
      take_step();
    }
    links_fail_ = false;
    if (nodes_) nodes_->mend();
    await([this] { return rest_lacks(); });
    check();
  }

 private:
  struct machine {
    std::shared_ptr<storage::store> disk;  // with replicas: the leader's state, while its actors run
    std::shared_ptr<sick_disk> sick;       // null: the disk is sound
    std::unique_ptr<testing::virtual_node> node;
  };
  using pair = std::pair<std::uint64_t, std::uint64_t>;  // who says something to whom
  struct said {
    std::int64_t serial = 0;
    std::uint64_t offset = 0;  // among the events of all shards
    friend bool operator==(const said& a, const said& b) { return a.serial == b.serial; }
  };
  using sayings = std::map<pair, std::vector<said>>;

  void begin(std::vector<std::unique_ptr<storage::store>> disks) {
    const auto shards = static_cast<shard_id>(disks.size());
    const auto state_of = [this](shard_id s) -> const storage::store& { return *machines_[s].disk; };
    homes_ = std::make_unique<storage::homes>(state_of, shards, people_who_call());
    if (plan_.nodes > 1) {
      // A shard without a leader cannot be asked.
      homes_->learn(storage::homes::list_old(*disks.front()->read(), people_who_call()));
      nodes_ = make_shard_nodes({random_.below(~std::uint64_t{0}), shards, plan_.nodes, plan_.broken}, disks, out_);
    }
    for (shard_id shard = 0; shard < shards; ++shard) {
      auto& m = machines_.emplace_back();
      if (!nodes_) m.disk = std::move(disks[shard]);
      if (!nodes_ && plan_.broken == shards_canary::send_before_durable)
        m.disk = m.sick = make_sick_disk(m.disk, canary::acknowledge_before_commit);
      actors::runtime_settings s;
      s.place = {shard, shards};
      s.partitions = partitions_;
      s.seed = plan_.seed + shard;
      s.restart_intensity = 1000;
      s.poison_attempts = 100;
      m.node = std::make_unique<testing::virtual_node>(people_who_call(), s, m.disk);
      m.node->send_to_shard = [this](const actors::message_batch& b) { carry_batch(b); };
      m.node->homes = homes_.get();
    }
    if (!nodes_)
      for (auto& m : machines_) m.node->start();
  }

  // Actors end with their node's lead, and begin where the next one leads.
  void follow_lead(shard_id shard) {
    auto& m = machines_[shard];
    if (m.disk && m.node->failed_with.empty() && nodes_->may_act(shard)) return;
    m.node->die();
    nodes_->end_acting(shard);
    m.disk = nodes_->begin_to_act(shard);
    if (!m.disk) return;
    if (plan_.broken == shards_canary::send_before_durable)
      m.disk = std::make_shared<store_ahead_of_majority>(*m.disk, [this, shard](std::string_view c) { nodes_->propose(shard, c); });
    try {
      if (plan_.broken == shards_canary::forget_arrivals) forget_arrivals(m);
      m.node->crash_onto(m.disk);
    } catch (const storage::superseded& e) {
      m.node->die();
      m.node->failed_with = e.what();
    }
  }
  static bool acts(const machine& m) { return m.node->up() && m.node->failed_with.empty(); }
  actors::node& await_actors(machine& m) {
    await([&] { return acts(m) ? "" : "a shard has no leader"; });
    return m.node->node();
  }
  // `lacks` says what is waited for; empty: nothing.
  void await(const std::function<std::string()>& lacks) {
    constexpr std::int64_t limit_ms = 60'000;
    for (const auto end_ms = now_ms_ + limit_ms; !lacks().empty(); take_step())
      if (now_ms_ >= end_ms) throw std::runtime_error("after a minute, " + lacks());
  }

  // The shards are copied one after the other, while they work. What was answered before is in it, whatever comes after.
  void restore_a_backup(shard_id into) {
    const auto answered = answered_;
    const auto people = people_;
    std::uint64_t furthest = 0;
    for (auto& m : machines_) furthest = std::max(furthest, await_actors(m).next_offset());
    for (auto& m : machines_) do {
        await_actors(m).skip_to(furthest);
        while (acts(m) && m.node->node().next_offset() < furthest) m.node->commit();
      } while (!acts(m));
    std::vector<std::unique_ptr<storage::store>> copies, disks(into);
    for (auto& m : machines_) {
      for (auto steps = random_.below(200); steps > 0; --steps) take_step();
      await_actors(m);
      copies.push_back(copy_of(*m.disk));
    }
    for (auto& d : disks) d = storage::make_memory_store();
    storage::restore(storage::data_source(copies), storage::data_target(disks), people_who_call(), plan_.seed, {}, quiet);
    for (auto& m : machines_) m.node->stop();
    under_way_.clear();
    machines_.clear();
    nodes_.reset();
    begin(std::move(disks));
    answered_ = answered;
    people_ = people;
    ++out_.restored;
  }
  std::unique_ptr<storage::store> copy_of(const storage::store& disk) const {
    auto copy = storage::make_memory_store();
    copy_rows(disk, *copy);
    const auto tx = copy->write();
    if (plan_.broken == shards_canary::back_up_without_cut)
      tx->put(storage::table::meta, storage::next_sequence_key(), storage::number_key(1U << 30U));
    tx->commit();
    return copy;
  }

  machine& any() { return machines_[random_.below(machines_.size())]; }

  // A person calls another one: a new one, or one who has called before.
  void ask() {
    const auto number = ++calls_;
    ++out_.calls;
    const auto whom = people_.empty() ? 1 + random_.below(machines_.size()) : people_[random_.below(people_.size())];
    command_request r;
    if (people_.size() >= 2 * machines_.size()) r.id = people_[random_.below(people_.size())];
    auto& at = r.id ? machines_[homes_->of(0, *r.id)] : any();
    if (!acts(at)) return;
    r.command = value::of(compose<call>(peer{static_cast<std::int64_t>(whom)}, serial{static_cast<std::int64_t>(number)}));
    at.node->node().ask(std::move(r), [this, number, whom](const command_answer& a) {
      if (a.refused) return;
      answered_[{a.resource.id, whom}].push_back({static_cast<std::int64_t>(number), 0});
      if (a.resource.version == 1) people_.push_back(a.resource.id);
    });
  }

  void make_trouble() {
    auto& m = any();
    if (!acts(m)) return;
    auto& n = *m.node;
    const auto kill = [](const caf::actor& victim) {
      if (victim) caf::anon_send_exit(victim, caf::exit_reason::kill);
    };
    const auto other = static_cast<shard_id>(random_.below(machines_.size()));
    switch (random_.below(3)) {
      case 0: kill(n.shared().directory.arrivals.get()); break;
      case 1: kill(n.shared().directory.relay(storage::lane_to_shard(0, other)).get()); break;
      default:
        if (!nodes_) crash(m);  // nodes have faults of their own
    }
  }

  void crash(machine& m) {
    ++out_.kills;
    m.node->stop();
    if (m.sick) m.sick->crash();
    if (plan_.broken == shards_canary::forget_arrivals) forget_arrivals(m);
    m.node->start();
  }
  void forget_arrivals(machine& m) {
    const auto t = m.disk->write();
    for (shard_id from = 0; from < machines_.size(); ++from)
      t->erase(storage::table::meta, storage::arrivals_key(from, stored_id_of("person")));
    t->commit();
  }

  void take_step() {
    for (shard_id shard = 0; nodes_ && shard < machines_.size(); ++shard) follow_lead(shard);
    auto& m = any();
    if (!acts(m) || ((random_.one_in(10) || !run_somebody(*m.node, random_)) && !m.node->commit())) pass_time();
  }
  void pass_time() {
    const auto step = nodes_ ? shard_nodes::step : milliseconds(1);
    now_ms_ += step.count();
    if (nodes_) nodes_->take_step();
    for (auto& m : machines_) m.node->pass_time(step);
    while (!under_way_.empty() && under_way_.begin()->first <= now_ms_) under_way_.extract(under_way_.begin()).mapped()();
  }

  void carry(shard_id from, shard_id to, const std::function<void(actors::node&)>& take) {
    const auto arrive = [this, from, to, take] {
      if (acts(machines_[to]) && (!nodes_ || nodes_->reaches(from, to))) take(machines_[to].node->node());
    };
    if (links_fail_ && random_.one_in(6)) {
      ++out_.lost;
      return;
    }
    const auto delay = [this] { return 1 + static_cast<std::int64_t>(random_.below(links_fail_ && random_.one_in(10) ? 2000 : 4)); };
    under_way_.emplace(now_ms_ + delay(), arrive);
    if (!links_fail_ || !random_.one_in(6)) return;
    under_way_.emplace(now_ms_ + delay(), arrive);
    ++out_.doubled;
  }
  void carry_batch(const actors::message_batch& b) {
    carry(b.from, b.to, [this, b](actors::node& receiver) {
      receiver.take_in(
          b, [this](const actors::batch_receipt& r) { carry(r.to, r.from, [r](actors::node& sender) { sender.take_receipt(r); }); });
    });
  }

  std::string rest_lacks() {
    if (auto lacks = nodes_ ? nodes_->rest_lacks() : ""; !lacks.empty()) return lacks;
    const bool rests = std::all_of(machines_.begin(), machines_.end(), [](machine& m) {
      return acts(m) && !has_work(*m.node) && m.disk->read()->count(storage::table::outbox) == 0 && m.node->shared().in_flight == 0;
    });
    return rests ? "" : "messages still wait";
  }

  void check() {
    if (nodes_) nodes_->compare_replicas();
    sayings calls, hears, thanks;
    for (std::size_t shard = 0; shard < machines_.size(); ++shard) {
      const auto& m = machines_[shard];
      for (const auto& r : read_journal(*m.disk, m.node->system()))
        for (const auto& e : r.events) {
          const auto offset = r.sequence * machines_.size() + shard;
          const auto note = [&](sayings& all, const auto* of, bool to_me) {
            if (of == nullptr) return;
            const auto other = static_cast<std::uint64_t>(of->peer);
            all[to_me ? pair{other, r.subject.id} : pair{r.subject.id, other}].push_back({of->serial, offset});
          };
          note(calls, e.as<called>(), false);
          note(hears, e.as<heard>(), true);
          note(thanks, e.as<thanked>(), false);  // for a call to that peer
        }
      for (const auto& fault : storage::verify(*m.disk, m.node->system(), quiet).faults)
        out_.found.add("verify of shard ", shard, ": ", fault);
    }
    compare(calls, hears, "heard");
    compare(hears, thanks, "thanked for");
    for (const auto& [who, all] : answered_)
      for (const auto& one : all)
        out_.found.expect(std::find(calls[who].begin(), calls[who].end(), one) != calls[who].end(), "call ", one.serial, " of ", who.first,
                          " was answered, and is gone");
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

  testing::chance random_;
  const shards_plan plan_;
  const std::uint16_t partitions_;
  shards_run& out_;
  std::unique_ptr<shard_nodes> nodes_;  // null: no replicas
  std::unique_ptr<storage::homes> homes_;
  std::vector<machine> machines_;
  std::multimap<std::int64_t, std::function<void()>> under_way_;  // by when it arrives
  std::int64_t now_ms_ = 0;
  std::uint64_t calls_ = 0;
  bool links_fail_ = true;
  std::vector<std::uint64_t> people_;  // who are known to be there
  sayings answered_;
};

}  // namespace

void run_shards(const shards_plan& plan, shards_run& out) try { world(plan, out).run(); } catch (const std::runtime_error& e) {
  out.found.add(e.what());
}

}  // namespace crema::sim
