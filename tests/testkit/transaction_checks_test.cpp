// The simulation checks that transactions are atomic and serializable, in every layout, and finds what breaks that without a final check.
#include <array>
#include <catch2/catch.hpp>

#include <crema/system_builder.hpp>
#include <crema/testing/simulation.hpp>
#include "config/text_formats.hpp"
#include "core/base/telemetry/log.hpp"
#include "testkit/seeds.hpp"
#include "testkit/sim/operation_generator.hpp"
#include "testkit/sim/simulation.hpp"
#include "tests/testkit/bank.hpp"
#include "tests/testkit/household.hpp"

namespace crema::bank::transaction_checks_test {

using namespace crema::testing;
using Catch::Contains;

// A timer of each round asks three counters at once.
struct label {
  std::string label;
  static field_list fields() { return {field<&label::label>("label")}; }
};
struct counter : state<"counter", label> {};
struct add_one : command<"add_one", label> {};
struct added : event<"Added", label> {};
struct round : state<"round", label> {};
struct begin_round : command<"begin_round", label> {};
struct end_round : command<"end_round"> {};
struct round_began : event<"RoundBegan", label> {};

result<outcome> decide(const counter&, const add_one& c, const given&) { return record_event<added>(c); }
result<outcome> decide(const round&, const begin_round& c, const given&) {
  return record_event<round_began>(c).then_after(std::chrono::seconds(1), end_round{});
}
result<outcome> decide(const round&, const end_round&, const given& g) {
  if (!g.replies.empty()) return nothing();
  return ask_each(std::array{"a", "b", "c"}, [&](const char* name) { return ask<add_one>(label{name + std::to_string(g.id)}); });
}

system_declaration declare_rounds() {
  system_builder s("rounds");
  s.context<counter>("counter", "counter", "counters").handles<add_one>().records<added>().keyed_by<add_one>(&label::label);
  s.context<round>("round", "round", "rounds")
      .handles<begin_round, end_round>()
      .records<round_began>()
      .asks<add_one>()
      .on_create<begin_round>();
  return std::move(s).build();
}

namespace {

void expect_all_money(const system_data& end) {
  std::int64_t left = 0;
  for (const auto& e : end.events<deposited>()) left += e.event.amount;
  for (const auto& e : end.events<cashed_out>()) left -= e.event.amount;
  for (const auto& [id, a] : end.rows<account>()) left -= a.balance;
  for (const auto& [id, t] : end.rows<till>()) left -= t.balance;
  expect_equal(left, 0);
  for (const auto& e : end.events<debited>()) expect(e.event.balance >= 0, "an account was overdrawn");
}

/// What the first seed that fails has found.
std::string violations_of(
    sim::run_plan plan, std::uint64_t seed_count, const std::function<system_declaration()>& declare_system = [] { return declare(); }) {
  const auto system = declare_system();
  const sim::chosen_values chosen;
  sim::workload s;
  s.system = system.name;
  s.declare = [&] {
    auto declared = declare_system();
    declared.formats = config::built_in_formats();
    return declared;
  };
  s.configure_system = [](system_settings&, rng&) {};
  s.check = [](const sim::final_state&, sim::violations&) {};
  s.rejection_may_be_one_event = s.follows_links = true;
  const bool was_muted = telemetry::mute_log(true);
  std::string all;
  const auto [first, last] = seeds(seed_count);
  for (plan.seed = first; plan.seed <= last && all.empty(); ++plan.seed) {
    s.next = sim::operation_generator(system, chosen, {}, plan.seed, std::nullopt);
    plan.faults = sim::faults_of(plan.seed, plan.nodes > 1 ? sim::place::on_cluster : sim::place::in_memory);
    const auto result = sim::run(s, plan);
    for (const auto& text : result.found.all()) all += "seed " + std::to_string(plan.seed) + ": " + text + "\n";
  }
  telemetry::mute_log(was_muted);
  return all;
}

void check_in_every_layout(const std::function<system_declaration()>& declare_system) {
  CHECK_THAT(violations_of({.shards = 1}, 5, declare_system), Catch::Equals(""));
  CHECK_THAT(violations_of({.shards = 3}, 2, declare_system), Catch::Equals(""));
  CHECK_THAT(violations_of({.nodes = 3, .shards = 2}, 1, declare_system), Catch::Equals(""));
  CHECK_THAT(violations_of({.splits = true}, 1, declare_system), Catch::Equals(""));
}

void check_in_every_layout(household::scenario chosen) {
  check_in_every_layout([chosen] { return household::declare(chosen); });
}

}  // namespace

TEST_CASE("transaction checks: given accounts that pay each other, then no money is lost, and the report names the ask that waits") {
  const auto report = simulation([] { return declare(); }).final_check("all money is there", expect_all_money).run();
  CHECK(report.conflicts.at("account: debit") > 0);
  CHECK(!report.conflicts.contains("account: credit"));
  CHECK_THAT(to_string(report), Contains("account: debit: "));
}

TEST_CASE("transaction checks: given accounts that pay each other in a cluster, then no money is lost") {
  CHECK_NOTHROW(simulation([] { return declare(); }).final_check("all money is there", expect_all_money).nodes(3).seeds(8).run());
}

TEST_CASE("transaction checks: given accounts, transfers and fees in microservices, then the transactions are serializable") {
  CHECK_THAT(violations_of({.shards = 2, .splits = true}, 10), Catch::Equals(""));
}

TEST_CASE("transaction checks: given a timer that asks three aggregates at once, then it ends with any limits that a seed chooses") {
  CHECK_NOTHROW(simulation(declare_rounds).seeds(20).run());
}

TEST_CASE("transaction checks: given an overlapping credit that some balances reject, then no money is lost in any layout") {
  const auto declare_system = [] { return declare(mistake::false_promise); };
  CHECK_NOTHROW(simulation(declare_system).final_check("all money is there", expect_all_money).run());
  check_in_every_layout(declare_system);
}

TEST_CASE("transaction checks: given an asker that records the running total of an overlapping step, then every layout is serializable") {
  const auto declare_system = [] { return declare(mistake::reads_total); };
  CHECK_NOTHROW(simulation(declare_system).final_check("all money is there", expect_all_money).run());
  check_in_every_layout(declare_system);
}

TEST_CASE("transaction checks: given decisions on intents, then the replay finds them") {
  CHECK_THAT(violations_of({.broken = sim::canary::decide_on_intent}, 50), Contains("replayed one after the other"));
}

TEST_CASE("transaction checks: given reads that show intents, then one that is dropped is found") {
  CHECK_THAT(violations_of({.broken = sim::canary::show_intent}, 50), Contains("but no committed step produced that state"));
}

TEST_CASE("transaction checks: given two withdrawals that each read the other wallet, then every layout is serializable") {
  check_in_every_layout(household::scenario::joint_limit);
}

TEST_CASE("transaction checks: given an audit that reads two wallets while money moves, then every layout is serializable") {
  check_in_every_layout(household::scenario::audit);
}

TEST_CASE("transaction checks: given a policy that reads what its cause has changed, then every layout is serializable") {
  check_in_every_layout(household::scenario::statement);
}

TEST_CASE("transaction checks: given two asks of one transaction to one wallet, then every layout is serializable") {
  check_in_every_layout(household::scenario::siblings);
}

TEST_CASE("transaction checks: given a unique name in reference data, then every layout is serializable") {
  check_in_every_layout(household::scenario::unique_name);
}

TEST_CASE("transaction checks: given a price that is looked up before and after an ask, then every layout is serializable") {
  check_in_every_layout(household::scenario::price);
}

TEST_CASE("transaction checks: given a rule for the first member, then every layout is serializable") {
  check_in_every_layout(household::scenario::first_member);
}

TEST_CASE("transaction checks: given overlapping steps that do not commute, then every layout is serializable") {
  check_in_every_layout(household::scenario::labels);
}

TEST_CASE("transaction checks: given reads of old states, then they are found to contradict the order of responses and requests") {
  const auto declare_system = [] { return household::declare(household::scenario::peeks); };
  CHECK_THAT(violations_of({.broken = sim::canary::read_old_state}, 10, declare_system), Contains("a client had the response of T"));
}

}  // namespace crema::bank::transaction_checks_test
