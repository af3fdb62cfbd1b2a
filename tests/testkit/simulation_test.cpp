// The simulation without a handwritten driver: correct systems pass, and each planted bug is found, shrunk and reproduced.
#include <crema/testing/simulation.hpp>

#include <catch2/catch.hpp>
#include <set>

#include "config/registry.hpp"
#include "tests/support/environment_variable.hpp"
#include "tests/support/systems.hpp"
#include "tests/testkit/box_office.hpp"

namespace crema::box_office::simulation_test {

using namespace crema::testing;
using Catch::Contains;

namespace {

auto with(bug planted) {
  return [planted] { return declare(planted); };
}

/// The report of a simulation that fails, and fails in the same way when its replay is run.
simulation_report found_and_repeated(simulation& s) {
  const auto report = s.try_run();
  INFO(to_string(report));
  REQUIRE(report.seed != 0);
  const auto again = s.replay(report.replay).try_run();
  CHECK(again.runs == 1);
  CHECK(to_string(again) == to_string(report));
  return report;
}

}  // namespace

TEST_CASE("kit: given each of Crema's systems, when it is driven from its declaration alone, then it passes and accepts every command") {
  for (const auto& name : system_names()) {
    CAPTURE(name);
    simulation s([&] { return find_system(name); });
    s.seeds(name == "breakfast" ? 120 : 20);  // few generated orders name a customer, a food in stock and its price at once
    CHECK_NOTHROW(s.run());
  }
}

TEST_CASE("kit: given each of Crema's systems, when a cluster is driven from its declaration alone, then it passes") {
  for (const auto& name : system_names()) {
    const auto report = simulation([&] { return find_system(name); }).nodes(3).seeds(2).try_run();
    INFO(to_string(report));
    CHECK(report.runs == 2);
    CHECK(report.seed == 0);
  }
}

TEST_CASE("kit: given lists, money, a timer of a month and no view, then the simulation passes and counts the commands") {
  const auto report = simulation([] { return declare(bug::none, false); }).seeds(20).run();
  CHECK(report.faults > 20);
  CHECK(report.commands.at("place").accepted > 100);
  CHECK(report.commands.at("place").rejected == 0);  // every generated body is within the limits
  CHECK(report.commands.at("confirm").rejected > 0);
  CHECK(report.events_never_recorded.empty());
  CHECK_NOTHROW(simulation(with(bug::none)).nodes(3).seeds(6).run());
}

TEST_CASE("kit: given an invariant that is violated, then one request without a fault shows it") {
  simulation s(with(bug::no_refund));
  const auto report = found_and_repeated(s);
  CHECK_THAT(to_string(report), Contains("the invariant 'payments' is violated") && Contains(" Expired {"));
  const auto reached_the_rules = [](const std::string& request) { return request.find("is starting") == std::string::npos; };
  CHECK(std::ranges::count_if(report.requests, reached_the_rules) == 1);
  CHECK_THAT(report.replay, Contains("faults=none"));

  const environment_variable replay("CREMA_REPLAY", report.replay.c_str());
  CHECK_THROWS_WITH(simulation(with(bug::no_refund)).run(), Contains("CREMA_REPLAY='" + report.replay + "'"));
  CHECK(simulation(with(bug::none)).run().runs == 1);
}

TEST_CASE("kit: given a rule that is wrong only after a timer, then a skip to the timer finds it") {
  simulation s(with(bug::late_confirm));
  s.final_check("a confirmed order is paid", [](const system_data& end) {
    const auto payments = end.rows<payment>();
    for (const auto& [id, o] : end.rows<order>()) expect(o.status != order_status::confirmed || payments.contains(id), "one is not");
  });
  CHECK_THAT(found_and_repeated(s).replay, Contains("skip-to-timer"));
}

TEST_CASE("kit: given a final check that the rules do not keep, then generated commands collide and break it") {
  simulation s(with(bug::none));
  s.final_check("no seat is sold twice", [](const system_data& end) {
    std::set<std::int64_t> sold;
    for (const auto& [id, o] : end.rows<order>())
      for (const auto& seat : o.seats) expect(sold.insert(seat.number).second, "seat " + std::to_string(seat.number));
  });
  const auto report = found_and_repeated(s);
  CHECK_THAT(report.violations.at(0), Contains("the final check 'no seat is sold twice' fails"));
  CHECK(report.requests.size() <= 3);  // two collide; a generated command also depends on which orders exist
}

TEST_CASE("kit: given a rule that is not pure, then the replay of its transaction shows it") {
  CHECK_THROWS_WITH(simulation(with(bug::impure)).seeds(3).run(), Contains("replayed one after the other, it asks for other steps"));
}

TEST_CASE("kit: given a notification that is not pure, then the second run of a seed shows it") {
  CHECK_THROWS_WITH(simulation(with(bug::impure_notification)).seeds(3).run(), Contains("when it was repeated"));
}

TEST_CASE("kit: given a command that is never accepted, then the simulation fails until its values are chosen") {
  simulation s(with(bug::needs_password));
  s.seeds(4);
  CHECK_THROWS_WITH(s.run(), Contains("place was never accepted") && Contains("most often: Only sesame may order."));
  s.may_never_accept<place>().may_never_accept<confirm>();
  CHECK_THROWS_WITH(s.run(), Contains("no command was accepted"));
  CHECK(s.values("buyer", {R"("sesame")"}).run().commands.at("place").rejected == 0);
}

TEST_CASE("kit: given timers without end, then the simulation stops at its limit of time") {
  CHECK_NOTHROW(simulation(with(bug::endless_timer)).seeds(4).runs_timers_for(3 * hold_time).run());
}

TEST_CASE("kit: given a value for a setting, then the rules get it") {
  const auto planted = static_cast<std::int64_t>(bug::impure);
  CHECK(simulation(with(bug::none)).setting("bug", {planted}).seeds(1).try_run().seed == 1);
}

TEST_CASE("kit: given a seed that fails, then its report names the limits and settings that it chose") {
  auto known = config::runtime_settings();
  config::add_system(known, declare(bug::none));
  simulation s(with(bug::impure));
  s.setting("bug", {std::int64_t{0}}).final_check("it fails", [](const system_data&) { expect(false, "always"); });
  std::string all;
  for (int seed = 1; seed <= 12; ++seed) {
    const auto report = s.replay("seed=" + std::to_string(seed) + " nodes=1 commands=1 faults=none").try_run();
    REQUIRE(report.limits.back() == "bug=0");
    for (const auto& limit : report.limits) CHECK((limit == "bug=0" || known.find(limit.substr(0, limit.find('='))) != nullptr));
    all += to_string(report);
  }
  CHECK_THAT(all, Contains("  runtime.mailboxMax=2\n") && Contains("  payment.bulkhead.maxConcurrent="));
}

TEST_CASE("kit: given a mistake in the simulation's options, then the failure names it") {
  CHECK_THROWS_WITH(simulation(with(bug::none)).values("buyers", {"1"}).run(), Contains("has a field 'buyers'"));
  CHECK_THROWS_WITH(simulation(with(bug::none)).values("buyer", {"Ann"}), Contains("must be enclosed in double quotes"));
  CHECK_THROWS_WITH(simulation(with(bug::none)).setting("bug", {true}).run(), Contains("type of its default"));
  CHECK_THROWS_WITH(simulation(with(bug::none)).nodes(2), Contains("1, 3 or 5"));
  CHECK_THROWS_WITH(simulation(with(bug::none)).seeds(0), Contains("at least one seed"));
  CHECK_THROWS_WITH(simulation(with(bug::none)).replay("17").run(), Contains("the expected format is 'seed=17"));
}

}  // namespace crema::box_office::simulation_test
