#include "tests/sim/recovery.hpp"

#include <algorithm>
#include <cerrno>
#include <list>
#include <sstream>

#include "app/commands/recover.hpp"
#include "core/declaration/microservices.hpp"
#include "examples/bank/src/system.hpp"
#include "storage/backup/directory_store.hpp"
#include "storage/maintenance/maintenance.hpp"
#include "storage/tables/format.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/sim/request_record.hpp"
#include "tests/sim/bank_audit.hpp"
#include "tests/sim/cluster_backup.hpp"
#include "tests/sim/lost_disks.hpp"

namespace crema::sim {

namespace {

using nlohmann::json;

// So few that most transfers conflict. Their balances last for only some transfers.
constexpr const char* bank_customers[] = {"ann", "bob", "cy", "di", "ed", "flo"};
constexpr std::int64_t customer_balance = 1000;
// It pays only while the cluster is idle, to find out which accounts take commands.
constexpr auto bank_auditor = "auditor";

class recovery_check {
 public:
  recovery_check(std::uint64_t seed, recovery_run& out)
      : random_(seed), has_backup_(!random_.one_in(3)), out_(out), cluster_(plan(), out.found) {
    for (shard_id index = 0; index < system_->microservices.size(); ++index) disks_.emplace_back(cluster_, *system_, index);
    for (const auto& disks : disks_) out_.story += disks.name() + " on " + std::to_string(disks.machines().size()) + " node(s), ";
    const bool loses_messages = random_.one_in(3);
    if (!loses_messages) cluster_.calm();
    out_.story += std::to_string(shard_count()) + (loses_messages ? " shards, a network that loses messages\n" : " shards\n");
  }

  void run() {
    constexpr int rounds = 2;
    for (int round = 0; round < rounds && out_.found.none(); ++round) {
      run_until_quiescent();
      open_accounts();
      if (has_backup_) await("a complete backup", [&, since_ms = now_ms()] { return backup_.restorable_until_ms() > since_ms; });
      keeps_total_ = true;
      lose_disks();
      if (!has_restored_ && random_.one_in(3)) {
        keeps_total_ = false;  // the backup may begin in the middle of a transfer
        await_replicas();
        lose_disks();
      }
      work(100 + random_.below(300));
      run_until_quiescent();
      repeat_keys();
      if (const auto data = audit(); out_.found.none()) settle(data);
    }
    if (!out_.found.none()) return;
    run_until_quiescent();
    cluster_.compare_replicas();
  }

 private:
  using machine = simulated_cluster::machine;
  struct attempt {
    std::size_t key = 0;
    exchange_ptr sent;
    std::uint64_t epoch = 0;  // of `transfer`, when it was sent
  };

  static system_declaration split_bank(testing::rng& random) {
    auto system = domain::declare();
    split_into_microservices(system, {.reserved = random.one_in(4) ? 1U : 0U});
    return system;
  }

  simulated_cluster::plan plan() {
    simulated_cluster::plan p{system_, {}, random_.below(simulated_cluster::never)};
    p.actors.seed = p.seed;
    p.actors.partitions = 2;
    p.shards = total_shards(*system_, random_.one_in(3) ? 2 : 1);
    p.microservices = {"account", "transfer", ""};
    if (random_.one_in(4)) p.microservices.insert(p.microservices.end(), 2, std::string(p.microservices[random_.below(2)]));
    p.nodes = p.microservices.size();
    p.balances_leaders = false;
    p.before_start = [this](machine& m, cluster::node_dependencies& parts) {
      commands::require_finished_recovery(parts.directory);
      parts.verify_suspect_state = [this](storage::store& state) {
        storage::is_empty(*state.read()) ? state.accept()
                                         : storage::check_integrity(state, *system_, [](const std::string&, std::uint64_t) {});
      };
      if (has_backup_) backup_.before_start(m, parts);
    };
    return p;
  }

  shard_id shard_count() { return static_cast<shard_id>(machines_.front().shard_slots.size()); }
  std::int64_t now_ms() { return machines_.front().clock().wall().ms; }
  machine& any_machine() { return machines_[random_.below(machines_.size())]; }
  void tell(const std::string& what) { out_.story += "  at " + std::to_string(cluster_.now()) + ": " + what + "\n"; }

  // Time

  void live() {
    constexpr std::uint64_t commit_one_in = 8;
    while (cluster_.take_step(random_, commit_one_in)) {}
    cluster_.run_briefly();
    if (has_backup_) backup_.follow(cluster_);
    std::erase_if(attempts_, [this](const attempt& a) { return read_answer(a); });
  }

  // Under load, and with faults.
  void work(std::uint64_t moments) {
    for (; moments > 0; --moments) {
      inject_faults();
      if (random_.one_in(4)) start_transfer();
      live();
    }
  }

  void await(const std::string& what, const std::function<bool()>& is_there) {
    for (auto left = std::chrono::minutes(1) / moment; !is_there(); live())
      if (--left == 0)
        throw std::runtime_error("a minute has passed without " + what + ". " + why_not_idle() +
                                 (has_backup_ ? backup_.errors(cluster_) : ""));
  }

  std::string why_not_idle() {
    if (auto lacks = cluster_.why_not_converged(); !lacks.empty()) return lacks;
    if (cluster_.has_work() || !attempts_.empty()) return "a node still has work";
    std::vector<testing::virtual_node*> leaders;
    for (shard_id shard = 0; shard < shard_count(); ++shard)
      if (!leaders.emplace_back(cluster_.actors_of(shard))->node().is_confirmed())
        return "shard " + std::to_string(shard) + " does not serve";
    return why_not_converged(leaders);
  }

  void run_until_quiescent() {
    heal();
    await("rest", [&] { return cluster_.now() % 10 == 0 && why_not_idle().empty(); });
    rested_at_ms_ = now_ms();
  }

  // As the operator's page asks before the next recovery: the coordination shard needs a majority. The shards may still be recovering.
  void await_replicas() {
    heal();
    await("all replicas", [&] { return cluster_.why_not_converged().empty(); });
  }

  // Faults

  void inject_faults() {
    auto& m = any_machine();
    auto& disk = cluster_.disk();
    auto& links = cluster_.peer_connections();
    const auto soon = disk.operations() + 1 + random_.below(100);
    if (random_.one_in(800) && m.is_up()) cluster_.kill(m);
    if (random_.one_in(1600) && m.is_up() && !m.stopping.valid()) simulated_cluster::stop(m);
    if (random_.one_in(400) && m.is_up()) m.life->pause(moment * random_.below(100));
    if (random_.one_in(200)) m.commits_from = cluster_.now() + random_.below(30);
    if (random_.one_in(1600)) disk.fail_operation(soon, EIO);
    if (random_.one_in(1600)) disk.cut_power_at(soon);
    if (random_.one_in(400)) links.cut(m.index, (m.index + 1 + random_.below(machines_.size() - 1)) % machines_.size());
    if (random_.one_in(800)) links.isolate(m.index);
    if (random_.one_in(50)) links.repair();
  }

  void heal() {
    cluster_.peer_connections().repair();
    cluster_.disk().forget_faults();
  }

  void switch_off(const std::vector<machine*>& nodes) {
    for (auto* const m : nodes) {
      cluster_.kill(*m);
      m->starts_at = simulated_cluster::never;
    }
    // No connection outlasts its process, but the simulated network would give late messages to the next one.
    constexpr std::uint64_t message_delay_max = 60;
    work(message_delay_max);
    cluster_.disk().forget_faults();
  }
  static void switch_on(const std::vector<machine*>& nodes) {
    for (auto* const m : nodes) m->starts_at = 0;
  }

  // Losses

  void lose_disks() {
    ++out_.losses;
    auto& disks = disks_[random_.below(disks_.size())];
    work(50 + random_.below(200));
    // The snapshot of one replica may lack what the others have acknowledged.
    const auto snapshot_has_until_ms = disks.machines().size() == 1 ? now_ms() : rested_at_ms_;
    disks.take_snapshots();
    work(random_.below(150));
    has_restored_ = has_backup_ && random_.one_in(4);
    if (has_restored_) return restore_all();

    const bool reverts = has_backup_ ? random_.one_in(3) : !random_.one_in(4);
    const auto kept_until_ms = std::max(backup_.restorable_until_ms(), reverts ? snapshot_has_until_ms : 0);
    if (reverts && disks.name() == "account") keeps_total_ = false;  // a directory is not cut
    tell(disks.name() + (reverts ? " is reverted" : " is erased"));
    switch_off(disks.machines());
    reverts ? disks.revert() : disks.erase();
    note_loss(disks.name(), kept_until_ms);
    if (random_.one_in(4)) {
      tell("it is started without a recovery");
      switch_on(disks.machines());
      work(random_.below(300));
      switch_off(disks.machines());
      if (!reverts) disks.erase();
    }
    work(random_.below(100));
    note_loss(disks.name(), kept_until_ms);
    tell(has_backup_ ? "crema recover --from the backup" : "crema recover");
    run_to_its_end([&] { commands_.recover(disks, has_backup_ ? bucket_.path : std::filesystem::path()); });
    switch_on(disks.machines());
  }

  void restore_all() {
    std::vector<machine*> all;
    for (auto& m : machines_) all.push_back(&m);
    switch_off(all);
    for (const auto* const m : all) erase_disk(cluster_, *m);
    note_loss("transfer", backup_.restorable_until_ms());
    const bool replays = random_.one_in(2);
    tell(std::string("all nodes are erased; crema restore") + (replays ? " --replay" : ""));
    run_to_its_end([&] { commands_.restore(disks_, bucket_.path, replays); });
    switch_on(all);
  }

  // Only the last attempt has a sound disk for certain. The power may also be cut right after its success.
  void run_to_its_end(const std::function<void()>& command) {
    auto& disk = cluster_.disk();
    for (disk.forget_faults(); random_.one_in(3); disk.forget_faults()) try {
        const auto at = disk.operations() + 1 + random_.below(150);
        random_.one_in(3) ? disk.fail_operation(at, EIO) : disk.cut_power_at(at);
        command();
        return;
      } catch (const std::runtime_error&) {
        const bool is_killed = !disk.has_power() && random_.one_in(2);
        tell(is_killed ? "the command is killed" : disk.has_power() ? "a write of the command fails" : "the power is cut");
        if (is_killed) disk.resume_after_kill();
        live();
      }
    command();
    if (!random_.one_in(6)) return;
    tell("the power is cut");
    disk.cut_power();
    live();
  }

  void note_loss(const std::string& microservice, std::int64_t kept_until_ms) {
    has_lost_accounts_ = microservice == "account";
    if (!has_lost_accounts_) ++epoch_;
    for (auto& [key, outcome] : keys_) {
      outcome.follows_loss_of_accounts = false;
      if (!has_lost_accounts_ && outcome.transfer && acknowledged_at_ms_.at(key) >= kept_until_ms) outcome.transfer.reset();
    }
  }

  // Clients

  exchange_ptr send(const request_record& request) {
    auto& m = any_machine();
    return m.runs() ? m.http->send(request.bytes()) : nullptr;
  }

  // Repeats the request until its outcome is certain.
  http::response ask(const std::function<exchange_ptr()>& send_once) {
    exchange_ptr x;
    await("a final answer", [&] {
      if (x && x->answer && x->answer->status < 500 && !x->answer->close) return true;
      if (!x || x->cut || (x->answer && cluster_.now() % 10 == 0)) x = send_once();
      return false;
    });
    return *x->answer;
  }
  std::string ask_for(http::method verb, const std::string& path, const json& body = nullptr) {
    const request_record request{
        .number = ++other_requests_, .verb = verb, .path = path, .body = body, .keyed = path == "/accounts" && !body.is_null()};
    const auto answer = ask([&] { return send(request); });
    if (answer.status / 100 != 2) throw std::runtime_error(path + " answers " + answer.body);
    return answer.body;
  }
  json get(const std::string& path) { return json::parse(ask_for(http::method::get, path)); }

  std::map<std::string, std::int64_t> balances() {
    std::map<std::string, std::int64_t> all;
    const auto page = get("/accounts");
    for (const auto& account : page.at("_embedded").at("accounts")) all[account.at("owner")] = account.at("balance");
    return all;
  }

  void open_accounts() {
    const auto open = [this, existing = balances()](const std::string& owner, std::int64_t balance) {
      if (!existing.contains(owner)) ask_for(http::method::post, "/accounts", {{"owner", owner}, {"balance", balance}});
    };
    open("bank", 0);
    open(bank_auditor, 1'000'000);
    for (const auto* const owner : bank_customers) open(owner, customer_balance);
    run_until_quiescent();
  }

  std::size_t new_transfer(const std::string& payer, const std::string& payee, bool is_express) {
    const auto key = transfers_.size() + 1;
    const json body{{"payer", payer}, {"payee", payee}, {"amount", amount_of_key(key)}, {"express", is_express}};
    transfers_.push_back({.number = key, .verb = http::method::post, .path = "/transfers", .body = body, .keyed = true});
    keys_[key].follows_loss_of_accounts = has_lost_accounts_;
    return key;
  }

  exchange_ptr send_transfer(std::size_t key) {
    auto x = send(transfers_[key - 1]);
    if (!x) return x;
    ++keys_[key].attempts_not_rejected;
    attempts_.push_back({key, x, epoch_});
    return x;
  }

  // A client repeats a recent key also while an attempt is under way, or after a success whose response it has lost.
  void start_transfer() {
    constexpr std::size_t clients = 8, recent_keys = 30, customers = std::size(bank_customers);
    if (attempts_.size() >= clients) return;
    if (!transfers_.empty() && random_.one_in(4))
      return (void)send_transfer(transfers_.size() - random_.below(std::min(recent_keys, transfers_.size())));
    const auto payer = random_.below(customers), payee = (payer + 1 + random_.below(customers - 1)) % customers;
    send_transfer(new_transfer(bank_customers[payer], bank_customers[payee], random_.one_in(4)));
  }

  // Returns whether the attempt has ended.
  bool read_answer(const attempt& a) {
    if (!a.sent->answer) return a.sent->cut;
    auto& outcome = keys_[a.key];
    const auto body = json::parse(a.sent->answer->body);
    if (body.value("outcome", "") == "not-done") --outcome.attempts_not_rejected;
    if (a.sent->answer->status != 201 || a.epoch != epoch_) return true;
    const auto id = id_at_end(body.at("_links").at("self").at("href").get<std::string>());
    out_.found.expect(outcome.transfer.value_or(id) == id, "key ", a.key, " is answered with two transfers");
    if (!outcome.transfer) acknowledged_at_ms_[a.key] = now_ms();
    outcome.transfer = id;
    return true;
  }

  // Each key that a loss may have taken, and that is not settled.
  void repeat_keys() {
    constexpr std::size_t at_once = 4;
    for (auto key = first_unsettled_key_; key <= transfers_.size(); ++key) {
      if (keys_[key].transfer || keys_[key].attempts_not_rejected == 0) continue;
      await("an answer", [&] { return attempts_.size() < at_once; });
      send_transfer(key);
    }
    run_until_quiescent();
  }

  // The operator

  bank_data audit() {
    bank_data data{{}, balances(), get("/actuator/losses").at("open")};
    std::istringstream lines(ask_for(http::method::get, "/events"));
    for (std::string line; std::getline(lines, line);) data.events.push_back(json::parse(line));
    out_.hash = storage::checksum(lines.str() + data.open_items.dump(), out_.hash);
    out_.transfers =
        static_cast<std::uint64_t>(std::ranges::count(data.events, "Transferred", [](const json& e) { return e.at("eventType"); }));
    audit_.check(data, keys_, out_.found);
    if (keeps_total_) audit_.check_total(data, out_.found);
    if (out_.found.none()) try_accounts(data);
    return data;
  }

  void try_accounts(const bank_data& data) {
    const auto fenced = data.fenced_owners();
    for (const auto& [owner, balance] : data.balances) {
      if (owner == bank_auditor) continue;
      const auto answer = ask([this, key = new_transfer(bank_auditor, owner, false)] { return send_transfer(key); });
      const bool is_rejected = answer.status == 409 && json::parse(answer.body).value("type", "").ends_with("fenced");
      const bool is_fenced = fenced.contains(owner) || fenced.contains(bank_auditor);
      out_.found.expect(is_fenced ? is_rejected : answer.status == 201, is_fenced ? "an" : "no", " open item names ", owner, " or ",
                        bank_auditor, ", and a transfer between them gets ", answer.status, " ", answer.body);
    }
  }

  void settle(const bank_data& data) {
    tell(std::to_string(data.open_items.size()) + " open items fence " + std::to_string(data.fenced_owners().size()) + " accounts");
    out_.open_items += data.open_items.size();
    if (!data.open_items.empty()) ask_for(http::method::post, "/actuator/losses/write-off", {{"all", true}, {"reason", "lost"}});
    audit_.write_off(data);
    has_lost_accounts_ = false;
    run_until_quiescent();
    const auto left = audit().open_items;
    run_until_quiescent();
    const auto invariants = get("/actuator/invariants");
    out_.found.expect(left.empty(), "after the write-off, these items are open: ", left.dump());
    out_.found.expect(invariants.at("status") == "satisfied", "after the write-off, the invariants do not hold: ", invariants.dump());
    first_unsettled_key_ = transfers_.size() + 1;
  }

  testing::rng random_;
  const bool has_backup_;
  recovery_run& out_;
  const std::shared_ptr<const system_declaration> system_ = std::make_shared<const system_declaration>(split_bank(random_));

  std::vector<request_record> transfers_;  // by key, from 1
  std::map<std::size_t, key_outcome> keys_;
  std::map<std::size_t, std::int64_t> acknowledged_at_ms_;  // by key
  std::list<attempt> attempts_;                             // without an answer yet
  std::size_t first_unsettled_key_ = 1, other_requests_ = 1'000'000;
  bank_audit audit_;

  std::uint64_t epoch_ = 0;  // changes whenever `transfer` may lose what it has acknowledged
  std::int64_t rested_at_ms_ = 0;
  bool has_lost_accounts_ = false, has_restored_ = false;  // by the last loss
  bool keeps_total_ = true;                                // despite the losses of this round

  const tests::temporary_directory bucket_{testing::scratch_root()};  // no fault of the cluster's disk reaches it
  cluster_backup backup_{{[this](process&) { return std::make_unique<storage::directory_store>(bucket_.path, 0); },
                          std::bind_front(&recovery_check::now_ms, this)}};
  simulated_cluster cluster_;  // its tasks use the above
  std::deque<machine>& machines_ = cluster_.machines();
  std::vector<microservice_disks> disks_;  // by microservice
  operator_commands commands_{cluster_, domain::declare, random_};
};

}  // namespace

recovery_run run_recovery(std::uint64_t seed) {
  recovery_run out;
  try {
    recovery_check(seed, out).run();
  } catch (const std::runtime_error& e) { out.found.add(e.what()); }
  return out;
}

}  // namespace crema::sim
