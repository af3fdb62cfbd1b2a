#include "tests/sim/outage.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "core/declaration/microservices.hpp"
#include "testkit/sim/asked.hpp"
#include "testkit/sim/checks.hpp"
#include "testkit/sim/simulation.hpp"
#include "testkit/sim/sites/node_steps.hpp"
#include "testkit/sim/sites/site.hpp"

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
    come_to_rest("at the start");
    for (const auto& operation : workload_.opening) ask(operation);
    for (shard_id victim = 0; victim < system_.microservices.size() && found_.none(); ++victim) {
      for (int i = 0; i < commands; ++i) ask(workload_.next(random_, known_));
      for (int i = 0; i < commands; ++i) send(workload_.next(random_, known_));
      pass_ms(static_cast<std::int64_t>(random_.below(10)));
      site_->kill_microservice(victim);
      pass_ms(noticed_within_ms);
      check_while_dead(victim);
      site_->heal();
      come_to_rest("after the return of '" + microservice_name(system_, victim) + "'");
    }
    if (found_.none()) verify_shards(site_->acting(), found_);
  }

 private:
  static constexpr int commands = 10;
  static constexpr std::int64_t noticed_within_ms = 2500, patience_ms = 20'000;

  void pass_ms(std::int64_t ms) {
    for (const auto end_ms = site_->now_ms() + ms; site_->now_ms() < end_ms;) site_->take_step(std::chrono::milliseconds(1));
  }

  void wait_for_rest() {
    for (const auto end_ms = site_->now_ms() + patience_ms; !is_at_rest() && site_->now_ms() < end_ms;) pass_ms(10);
  }
  void come_to_rest(const std::string& when) {
    wait_for_rest();
    if (site_->why_not_converged().ends_with(timers_wait)) {  // a rule's timer may be due in minutes
      site_->pass_time(std::max(*until_next_timer(site_->acting()), std::chrono::milliseconds(0)));
      wait_for_rest();
    }
    if (!is_at_rest()) return found_.add(when, ", the system does not become idle: ", site_->why_not_converged());
    for (auto* const shard : site_->acting())
      if (const auto books = shard->node().inspect("books"); !system_.books.empty() && books["status"] != "balanced")
        found_.add(when, ", the books do not balance: ", books.dump());
  }
  bool is_at_rest() { return site_->why_not_converged().empty(); }

  exchange_ptr send(const client_operation& operation) {
    asked a;
    a.number = ++known_.asked;
    a.verb = operation.verb;
    a.path = operation.path;
    a.body = operation.body;
    const auto nodes = site_->facades();
    return nodes.at(random_.below(nodes.size()))->send(a.bytes());
  }

  http::response ask(const client_operation& operation) {
    const auto x = send(operation);
    for (std::int64_t ms = 0; !x->answer && ms < patience_ms; ++ms) pass_ms(1);
    auto answer = x->answer.value_or(http::response{504});
    if (answer.status == 201) {
      const std::string url = nlohmann::json::parse(answer.body).at("_links").at("self").at("href");
      known_.made[collection_of(operation.path)].push_back(number_at_end(url));
    }
    return answer;
  }

  bool may_reach(const context_declaration& asker, const context_declaration& partner) const {
    return &asker == &partner ||
           std::ranges::any_of(asker.asks, [&](const record_type* command) { return may_reach(*system_.receiver_of(*command), partner); });
  }
  // Whether its chains can meet the microservice, or an aggregate that a chain of the microservice holds.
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
      const bool is_right = owner.index == victim ? answer.status == 503 && answer.body.find("'" + name + "'") != std::string::npos
                                                  : answer.status < 500 || may_fail;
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

}  // namespace crema::sim
