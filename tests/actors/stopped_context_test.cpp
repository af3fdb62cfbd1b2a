// A context is stopped at any moment and started later. Durable messages wait for it, and asks fail immediately. A context that has not run
// yet reports that it is starting.
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::stopped_context_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

/// Returns false if the scenario finished before that step.
bool stop_at(const scenario& story, const std::string& context, int step, bool crashed) {
  CAPTURE(story.name, context, step, crashed);
  stepped_node n(story.system(), few_partitions());
  story.prepare(n);
  const auto all = story.begin(n);
  for (int i = 0; i < step; ++i)
    if (!n.step()) return false;
  const auto stopped = std::make_shared<bool>(false);
  n.node().run(operations::switch_context{context, false}, [stopped](const auto& done) { *stopped = done.ok(); });
  n.run_until_idle();
  n.advance(milliseconds(700));
  CHECK(*stopped);
  for (const auto& p : all) CHECK(p->answers == 1);
  if (crashed) {
    n.crash();
    n.run_until_idle();
  }
  n.switch_context(context, true);
  n.advance(milliseconds(1300));
  for (const auto& p : all) CHECK(p->answers == 1);
  story.check(n, all);
  check_at_rest(n);
  return true;
}

// Whether the request got the rejection of a starting system.
bool says_that_it_starts(const stepped_node::pending& p) {
  REQUIRE(p.answers == 1);
  REQUIRE(p.answer->rejected);
  CHECK(p.answer->rejected->kind == rejection_kind::stopped);
  CHECK(p.answer->rejected->retry_after_ms > 0);
  CAPTURE(p.answer->rejected->detail);
  return p.answer->rejected->detail.find("' is starting; ") != std::string::npos;
}

std::shared_ptr<stepped_node::pending> place_order(stepped_node& n) {
  return n.send("order", {}, cafeteria::place_order{"010", "coffee", 1, 10});
}

/// Returns false if the system was idle before that step.
bool ask_at(int step) {
  CAPTURE(step);
  stepped_node n(cafeteria::cafeteria(), few_partitions());
  for (int i = 0; i < step; ++i)
    if (!n.step()) return false;
  const bool ready = n.node().ready();
  const auto p = place_order(n);
  n.run_until_idle();
  n.advance(milliseconds(100));
  CHECK((p->ok() || (!ready && says_that_it_starts(*p))));
  check_cafeteria(n);
  return true;
}

void stop_everywhere(const scenario& story) {
  for (const auto& c : used_contexts(story.system()))
    for (const bool crashed : {false, true})
      for (int step = 0; stop_at(story, c.name, step, crashed); ++step) {}
}

}  // namespace

TEST_CASE(
    "stopped context: given orders being canceled, when any context is stopped at any step and started later, then the saga is finished",
    "[nightly]") {
  stop_everywhere(cancel_orders());
}

TEST_CASE(
    "stopped context: given orders being placed, when any context is stopped at any step and started later, then each order is whole or "
    "not there",
    "[nightly]") {
  stop_everywhere(place_orders());
}

TEST_CASE(
    "stopped context: given asks, messages and timers, when any context is stopped at any step, then each step is applied at most once") {
  stop_everywhere(account_mix());
}

TEST_CASE(
    "stopped context: given any stopped participant, then an order is rejected immediately or accepted, and data are consistent after its "
    "start") {
  for (const auto* context : {"order", "payment", "sale", "drink", "customercenter"}) {
    CAPTURE(context);
    const bool asked = std::string(context) != "drink" && std::string(context) != "customercenter";
    stepped_node n(cafeteria::cafeteria(), few_partitions());
    n.run_until_idle();
    n.switch_context(context, false);
    const auto a = n.ask("order", {}, cafeteria::place_order{"010", "coffee", 1, 10});
    CHECK(a.rejected.has_value() == asked);
    if (a.rejected) {
      CHECK(a.rejected->kind == rejection_kind::stopped);
      CHECK(a.rejected->retry_after_ms > 0);
    }
    n.switch_context(context, true);
    CHECK_FALSE(n.ask("order", {}, cafeteria::place_order{"010", "coffee", 1, 10}).rejected);
    n.advance(milliseconds(100));
    check_cafeteria(n);
    check_at_rest(n);
  }
}

TEST_CASE(
    "stopped context: given stops and starts in any order while a context is stopping, then the last request wins and all get a response") {
  const std::vector<std::vector<bool>> orders = {
      {false, false}, {false, true}, {false, true, false}, {false, false, true}, {true, false, true, false, true}};
  for (const auto& words : orders) {
    plain_node n;
    const auto told = std::make_shared<std::size_t>(0);
    for (const bool running : words)
      n.node().run(operations::switch_context{"shadow", running}, [told](const auto& done) { *told += done ? 1U : 0U; });
    n.run_until_idle();
    n.advance(milliseconds(50));
    CHECK(*told == words.size());
    CHECK(n.shared().contexts[2].running == words.back());
    (void)n.ask("account", {}, deposit{1, "a"});
    CHECK(n.row<shadow>("shadow", 1).has_value() == words.back());
    n.switch_context("shadow", false);
    n.switch_context("shadow", true);
    n.advance(milliseconds(50));
    CHECK(n.row<shadow>("shadow", 1).has_value());
    check_accounts(n);
    check_at_rest(n);
  }
}

TEST_CASE("stopped context: given a crash, then it stays stopped until it is started, and the node is ready without it") {
  stepped_node n(cafeteria::cafeteria(), few_partitions());
  n.run_until_idle();
  for (const bool running : {false, true}) {
    n.switch_context("payment", running);
    n.crash();
    n.run_until_idle();
    CHECK(n.node().ready());
    const auto a = n.ask("order", {}, cafeteria::place_order{"010", "coffee", 1, 10});
    REQUIRE(a.rejected.has_value() != running);
    if (a.rejected) CHECK_THAT(a.rejected->detail, Catch::Contains("'payment' is stopped"));
  }
}

TEST_CASE("stopped context: given a node that ends before the choice is durable, then the operator is told that the outcome is unknown") {
  stepped_node n(cafeteria::cafeteria(), few_partitions());
  n.run_until_idle();
  std::vector<completion> told;
  n.node().run(operations::switch_context{"payment", false},
               [&](const auto& done) { told.push_back(done ? completion::done : completion_of(done.why())); });
  n.crash();
  CHECK(told == std::vector{completion::unknown});
}

TEST_CASE("starting system: given a system that has not made a step yet, when it is asked, then it says that it is starting") {
  stepped_node n(cafeteria::cafeteria(), few_partitions());
  CHECK(says_that_it_starts(*place_order(n)));
  n.run_until_idle();
  const auto taken = place_order(n);
  n.run_until_idle();
  CHECK(taken->ok());
  n.switch_context("order", false);
  CHECK_FALSE(says_that_it_starts(*place_order(n)));
  n.switch_context("order", true);
  n.crash();  // restart
  CHECK(says_that_it_starts(*place_order(n)));
}

TEST_CASE("starting system: a request at any step of startup is either accepted or rejected as starting") {
  int steps = 0;
  while (ask_at(steps)) ++steps;
  CHECK(steps > 10);
}

TEST_CASE("starting system: given a system that starts, when it is ready for the first time, then every context takes requests") {
  stepped_node n(cafeteria::cafeteria(), few_partitions());
  while (!n.node().ready()) REQUIRE(n.step());
  for (const auto& c : n.node().show(operations::list_contexts{})) CHECK(c["state"] == "running");
}

}  // namespace crema::stopped_context_test
