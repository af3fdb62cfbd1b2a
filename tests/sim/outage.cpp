#include "tests/sim/outage.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "actors/supervision/services.hpp"
#include "core/declaration/microservices.hpp"
#include "core/operations/operations.hpp"
#include "core/operations/settlement.hpp"
#include "storage/tables/epoch_history.hpp"
#include "storage/tables/open_items.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/node_steps.hpp"
#include "testkit/sim/request_record.hpp"
#include "testkit/sim/simulation.hpp"
#include "testkit/sim/sites/site.hpp"
#include "tests/sim/lost_disks.hpp"

namespace crema::sim {

namespace {

class outage_run {
 public:
  outage_run(const workload& s, std::uint64_t seed, violations& found) : workload_(s), system_(s.declare()), random_(seed), found_(found) {
    split_at_random(system_, seed);
    site_plan plan;
    plan.declare = [this] { return system_; };
    plan.actors.seed = plan.disk_seed = plan.transport_seed = seed;
    for (const auto& setting : system_.settings) plan.actors.system[setting.name] = setting.default_value;
    plan.commit_one_in = 8;
    plan.transport_of = [](testing::virtual_node&, shard_id) { return nullptr; };
    site_ = make_cluster(plan, 0, total_shards(system_, 1), random_, found);
  }

  void go() {
    run_until_quiescent("at the start");
    for (const auto& operation : workload_.opening) ask(operation);
    for (shard_id victim = 0; victim < system_.microservices.size() && found_.none(); ++victim) {
      restart_on_purpose(victim);
      keep_busy();
      site_->kill_microservice(victim);
      pass_ms(noticed_within_ms);
      check_while_dead(victim);
      site_->heal();
      run_until_quiescent("after the return of '" + microservice_name(system_, victim) + "'");
    }
    if (found_.none()) verify_shards(site_->running_shards(), found_);
  }

  void go_back_in_time() {
    const auto victim = static_cast<shard_id>(random_.below(system_.microservices.size()));
    microservice_disks disks(*site_->cluster(), system_, victim);
    run_until_quiescent("at the start");
    for (const auto& operation : workload_.opening) ask(operation);
    keep_busy();
    stop(disks.machines());
    disks.take_snapshots();
    site_->heal();
    run_until_quiescent("after the snapshot");
    keep_busy();
    // A workload may seldom change a context, such as the hotel's rooms. Until it has, reverting the disk would lose nothing.
    for (int left = 100; left > 0 && !is_known_since_its_start(victim); --left) keep_busy();
    if (!is_known_since_its_start(victim)) return found_.add("the workload does not change '", microservice_name(system_, victim), "'");
    site_->kill_microservice(victim);
    const auto ids_before = known_.made;

    const bool is_emptied = random_.one_in(3);
    is_emptied ? disks.erase() : disks.revert();
    const bool has_only_views =
        std::ranges::none_of(system_.microservices[victim], [&](auto c) { return system_.contexts[c].state != nullptr; });
    if (!is_emptied || !has_only_views) {
      await_rejection(victim, disks);
      if (is_emptied) disks.erase();
      operator_commands(*site_->cluster(), workload_.declare, random_).recover(disks);
    }
    site_->heal();
    come_to_fences("after the recovery");
    if (!found_.none()) return;
    known_.made.clear();
    for (int i = 0; i < 2 * commands; ++i) ask(workload_.next(random_, known_));
    for (const auto& c : system_.contexts)
      if (c.resource && !c.key_of && ids_before.contains(c.resource->collection))
        for (const auto id : known_.made[c.resource->collection])
          found_.expect(std::ranges::count(ids_before.at(c.resource->collection), id) == 0, c.name, "/", id, " is made twice");
    come_to_fences("after more requests");
    if (!found_.none()) return;
    const auto items = write_off({});
    run_until_quiescent("after the fences are lifted", false);
    for (const auto& id : items) write_off(id);  // the messages that have waited may have changed its differences
    run_until_quiescent("after the settlement");
    if (found_.none()) verify_shards(site_->running_shards(), found_);
  }

 private:
  static constexpr int commands = 10;
  static constexpr std::int64_t noticed_within_ms = 2500, patience_ms = 20'000;

  void pass_ms(std::int64_t ms) {
    for (const auto end_ms = site_->now_ms() + ms; site_->now_ms() < end_ms;) site_->take_step(std::chrono::milliseconds(1));
  }

  bool pass_until(const std::function<bool()>& holds) {
    for (const auto end_ms = site_->now_ms() + patience_ms; !holds() && site_->now_ms() < end_ms;) pass_ms(1);
    return holds();
  }

  // Some requests are in flight afterwards.
  void keep_busy() {
    for (int i = 0; i < commands; ++i) ask(workload_.next(random_, known_));
    for (int i = 0; i < commands; ++i) send(workload_.next(random_, known_));
    pass_ms(static_cast<std::int64_t>(random_.below(10)));
  }

  void stop(const std::vector<simulated_cluster::machine*>& machines) {
    for (auto* const m : machines) {
      m->starts_at = simulated_cluster::never;
      simulated_cluster::stop(*m);
    }
    pass_until([&] { return std::ranges::none_of(machines, &simulated_cluster::machine::is_up); });
  }

  // One node of the microservice stops with requests in flight, and more come while it is away.
  void restart_on_purpose(shard_id victim) {
    auto& cluster = *site_->cluster();
    auto* const node = microservice_disks(cluster, system_, victim).machines().front();
    const auto& name = microservice_name(system_, victim);
    cluster.calm();
    std::vector<transport*> others;  // those that a load balancer would choose
    const auto find_ready_nodes = [&] {
      others.clear();
      for (const auto& m : cluster.machines())
        if (&m != node && m.is_up() && m.member->facade().ready()) others.push_back(m.http.get());
      return !others.empty();
    };
    if (!pass_until(find_ready_nodes)) return found_.add("no other node becomes ready");
    std::vector<std::pair<client_operation, exchange_ptr>> sent;
    const auto send_some = [&] {
      for (int i = 0; i < commands; ++i) {
        const auto operation = workload_.next(random_, known_);
        sent.emplace_back(operation, send(operation, others));
      }
      pass_ms(static_cast<std::int64_t>(random_.below(10)));
    };
    send_some();
    stop({node});
    send_some();
    site_->heal();
    for (const auto& [operation, x] : sent) {
      const auto answer = await(operation, x);
      found_.expect(answer.status < 500, "while '", name, "' restarts, ", http::name_of(operation.verb), " ", operation.path, " gets ",
                    answer.status, " ", answer.body);
    }
    run_until_quiescent("after the restart of '" + name + "'");
  }

  // Whether another microservice has stored that this one has made records. Otherwise nobody could notice their loss.
  bool is_known_since_its_start(shard_id microservice) {
    const auto all = site_->running_shards();
    const auto own = system_.contexts[system_.microservices[microservice].front()].microservice.shards(total_shards(system_, 1));
    for (auto* const shard : all)
      for (auto* const partner : all) {
        const auto number = shard->shared().settings.place.shard;
        if (!own.contains(number) || own.contains(partner->shared().settings.place.shard)) continue;
        if (storage::read_partner_epoch_history(*partner->shared().store.read(), number).last().end > shard->shared().first_sequence)
          return true;
      }
    return false;
  }

  // If all nodes start anew, only what they have stored can tell.
  void await_rejection(shard_id victim, microservice_disks& disks) {
    if (random_.one_in(2))
      for (auto& m : site_->cluster()->machines()) site_->cluster()->kill(m);
    site_->heal();
    const auto rejects = [](const auto* m) { return m->failure.find("crema recover") != std::string::npos; };
    found_.expect(pass_until([&] { return std::ranges::any_of(disks.machines(), rejects); }), "'", microservice_name(system_, victim),
                  "' serves without its data");
    site_->kill_microservice(victim);
  }

  // Returns the ids. `id`: empty for all.
  std::vector<std::string> write_off(const std::string& id) {
    std::vector<std::string> settled;
    const auto in_all_shards = [this](const nlohmann::json& step, const settlement_handler& done) {
      const auto answers = std::make_shared<std::vector<result<nlohmann::json>>>();
      const auto shards = site_->running_shards();
      for (auto* const s : shards)
        s->node().run(operations::run_settlement_step{step}, [answers](const auto& a) { answers->push_back(a); });
      if (!pass_until([&] { return answers->size() == shards.size(); })) return found_.add("a settlement does not end");
      auto all = nlohmann::json::array();
      for (const auto& a : *answers) {
        if (!a) return done(a);
        all.push_back(*a);
      }
      done(result<nlohmann::json>(all));
    };
    settle_open_items({id, true, "lost"}, in_all_shards, [&](const result<nlohmann::json>& outcome) {
      if (!outcome) return found_.add("the open items cannot be written off: ", outcome.why().detail);
      outcome->at("settled").get_to(settled);
    });
    return settled;
  }

  void wait_for_rest() {
    for (const auto end_ms = site_->now_ms() + patience_ms; !is_at_rest() && site_->now_ms() < end_ms;) pass_ms(10);
  }
  void run_until_quiescent(const std::string& when, bool must_hold = true) {
    wait_for_rest();
    if (site_->why_not_converged().ends_with(timers_wait)) {  // a rule's timer may be due in minutes
      site_->pass_time(std::max(*until_next_timer(site_->running_shards()), std::chrono::milliseconds(0)));
      wait_for_rest();
    }
    if (!is_at_rest()) return found_.add(when, ", the system does not become idle: ", site_->why_not_converged());
    for (auto* const shard : site_->running_shards())
      if (const auto invariants = shard->node().show(operations::show_invariants{});
          must_hold && !system_.invariants.empty() && invariants["status"] != "satisfied")
        found_.add(when, ", the invariants do not hold: ", invariants.dump());
  }
  // A message for a fenced aggregate stays in its outbox, so a system with open items may not become idle.
  void come_to_fences(const std::string& when) {
    const auto has_items = [](testing::virtual_node* n) { return storage::has_open_items(*n->shared().store.read()); };
    wait_for_rest();
    if (std::ranges::none_of(site_->running_shards(), has_items)) return run_until_quiescent(when, false);
    found_.expect(all_serve(), when, ", a shard does not serve");
  }
  bool all_serve() {
    return std::ranges::all_of(site_->running_shards(), [](testing::virtual_node* n) { return n->node().is_confirmed(); });
  }
  bool is_at_rest() { return site_->why_not_converged().empty() && all_serve(); }

  exchange_ptr send(const client_operation& operation) { return send(operation, site_->facades()); }
  exchange_ptr send(const client_operation& operation, const std::vector<transport*>& nodes) {
    request_record a;
    a.number = ++known_.asked;
    a.verb = operation.verb;
    a.path = operation.path;
    a.body = operation.body;
    return nodes.at(random_.below(nodes.size()))->send(a.bytes());
  }

  http::response ask(const client_operation& operation) { return await(operation, send(operation)); }
  http::response await(const client_operation& operation, const exchange_ptr& x) {
    for (std::int64_t ms = 0; !x->answer && ms < patience_ms; ++ms) pass_ms(1);
    auto answer = x->answer.value_or(http::response{504});
    if (answer.status == 201) {
      const std::string url = nlohmann::json::parse(answer.body).at("_links").at("self").at("href");
      known_.made[collection_of(operation.path)].push_back(id_at_end(url));
    }
    return answer;
  }

  bool may_reach(const context_declaration& asker, const context_declaration& participant) const {
    std::vector<const context_declaration*> reached{&asker};  // a context may ask itself, so each is visited once
    for (std::size_t i = 0; i < reached.size(); ++i)
      for (const auto* const command : reached[i]->asks)
        if (const auto* const next = system_.receiver_of(*command); std::ranges::count(reached, next) == 0) reached.push_back(next);
    return std::ranges::count(reached, &participant) > 0;
  }
  // Whether its transactions can meet the microservice, or an aggregate that a transaction of the microservice holds.
  bool may_need(const context_declaration& asker, shard_id microservice) const {
    return std::ranges::any_of(system_.contexts, [&](const context_declaration& dead) {
      const auto is_shared = [&](const context_declaration& c) { return may_reach(asker, c) && may_reach(dead, c); };
      return dead.microservice.index == microservice && std::ranges::any_of(system_.contexts, is_shared);
    });
  }

  void check_while_dead(shard_id victim) {
    const auto& name = microservice_name(system_, victim);
    const auto check = [&](const client_operation& operation, microservice_position owner, bool may_fail) {
      const auto answer = ask(operation);
      const bool names_victim = answer.status == 503 && answer.body.find("'" + name + "'") != std::string::npos;
      const bool meets_intent = names_victim && answer.body.find("its outcome is not known yet") != std::string::npos;
      const bool is_right = owner.index == victim ? names_victim : answer.status < 500 || may_fail || meets_intent;
      found_.expect(is_right, "while '", name, "' is dead, ", http::name_of(operation.verb), " ", operation.path, " gets ", answer.status,
                    " ", answer.body);
    };
    for (const auto& c : system_.contexts)
      if (c.resource && !c.is_reference_data) check({http::method::get, "/" + c.resource->collection}, c.microservice, false);
    for (const auto& v : system_.views) check({http::method::get, "/" + v.resource.collection}, v.microservice, false);
    for (int i = 0; i < 3 * commands; ++i) {
      const auto operation = workload_.next(random_, known_);
      for (const auto& c : system_.contexts)
        if (c.resource && c.resource->collection == collection_of(operation.path) && c.microservice.index != victim)
          check(operation, c.microservice, !http::is_reading(operation.verb) && may_need(c, victim));
    }
  }

  const workload& workload_;
  system_declaration system_;
  testing::rng random_;
  violations& found_;
  client_knowledge known_;
  std::unique_ptr<site> site_;
};

}  // namespace

violations run_outage(const workload& s, std::uint64_t seed) {
  violations found;
  outage_run(s, seed, found).go();
  return found;
}

violations run_reverted_disk(const workload& s, std::uint64_t seed) {
  violations found;
  outage_run(s, seed, found).go_back_in_time();
  return found;
}

}  // namespace crema::sim
