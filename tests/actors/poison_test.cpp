// Handlers that throw (sometimes, always, within a transaction, or while folding), and the resulting dead letters.
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::poison_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

struct poison_node : plain_node {
  std::uint64_t opened(std::int64_t amt = 100) { return ask("account", {}, deposit{amt, "open"}).resource.id; }
};

int thrown(const std::string& name) { return for_ever - armed_faults().at(name); }

}  // namespace

TEST_CASE(
    "poison: given a message whose handler always throws, when its attempts are used up, then it is a dead letter and the others are "
    "handled in order") {
  poison_node n;
  const auto id = n.opened();
  fault always("note:b");
  for (const auto* tag : {"a", "b", "c", "d"}) CHECK_FALSE(n.ask("account", id, deposit{1, tag}).rejected);
  CHECK(thrown("note:b") == 1);  // the next attempt is not due yet
  CHECK(n.row<shadow>("shadow", id)->tags == "open,a,");
  n.advance(milliseconds(4));
  CHECK(thrown("note:b") == 1);  // the shortest back-off is half of 10 ms
  n.advance(milliseconds(2000));
  CHECK(thrown("note:b") == 5);
  CHECK(n.row<shadow>("shadow", id)->tags == "open,a,c,d,");
  CHECK(n.row<account>("account", id)->tags == "open,a,b,c,d,");
  const auto letters = n.node().show(operations::list_dead_letters{});
  REQUIRE(letters.size() == 1);
  CHECK(letters[0]["context"] == "shadow");
  CHECK(letters[0]["message"] == "note");
  CHECK(letters[0]["attempts"] == 5);
  CHECK(letters[0]["aggregate"] == id);
  CHECK(letters[0]["fields"]["tag"] == "b");
  CHECK(letters[0]["error"] == "a fault was armed: note:b");
  CHECK(n.shared().contexts[2].dead_letters == 1);
  check_at_rest(n);
}

TEST_CASE("poison: a replayed dead letter fails again while the cause persists, and is handled once after it is fixed") {
  for (const bool crashed : {false, true}) {
    poison_node n;
    const auto id = n.opened();
    fault always("note:b");
    (void)n.ask("account", id, deposit{1, "b"});
    n.advance(milliseconds(2000));
    if (crashed) {
      n.crash();
      n.run_until_idle();
    }
    const auto first = only_dead_letter(n)["id"];

    CHECK_FALSE(resolve_only_letter(n, backlog_action::retry));
    n.advance(milliseconds(20000));  // the back-off continues from its previous value
    CHECK(only_dead_letter(n)["id"] != first);
    always.heal();
    CHECK_FALSE(resolve_only_letter(n, backlog_action::retry));
    n.advance(milliseconds(100));
    CHECK(n.row<shadow>("shadow", id)->tags == "open,b,");
    CHECK(n.node().show(operations::list_dead_letters{}).empty());
    check_at_rest(n);
  }
}

TEST_CASE("poison: given a dead letter, when two people replay it at the same moment, then it is handled once") {
  poison_node n;
  const auto id = n.opened();
  fault always("note:b");
  (void)n.ask("account", id, deposit{1, "b"});
  n.advance(milliseconds(2000));
  always.heal();
  const auto letter = n.node().show(operations::list_dead_letters{})[0]["id"].get<std::uint64_t>();
  int told = 0, rejected = 0;
  for (int i = 0; i < 2; ++i) {
    resolve_dead_letter(n.node(), letter, true, [&](const auto& why) {
      ++told;
      if (why) ++rejected;
    });
  }
  n.advance(milliseconds(100));
  CHECK(told == 2);
  CHECK(rejected == 1);
  CHECK(n.row<shadow>("shadow", id)->tags == "open,b,");
  resolve_dead_letter(n.node(), letter, true, [&](const auto& why) { CHECK(why.value().starts_with("No entry with this id")); });
  check_at_rest(n);
}

TEST_CASE("poison: given a dead letter, when it is dropped, then it is gone and nothing is handled") {
  poison_node n;
  const auto id = n.opened();
  fault always("note:b");
  (void)n.ask("account", id, deposit{1, "b"});
  n.advance(milliseconds(2000));
  always.heal();
  CHECK_FALSE(resolve_only_letter(n, backlog_action::drop));
  n.advance(milliseconds(2000));
  CHECK(n.node().show(operations::list_dead_letters{}).empty());
  CHECK(n.row<shadow>("shadow", id)->tags == "open,");
  check_at_rest(n);
}

TEST_CASE(
    "poison: given a request that always throws, when its attempts are used up, then its caller gets one failure, and a dead letter "
    "exists") {
  poison_node n;
  const auto id = n.opened();
  fault always("decide:x");
  const auto p = n.send("account", id, deposit{1, "x"});
  const auto other = n.send("account", id, deposit{1, "y"});
  n.advance(milliseconds(2000));
  REQUIRE(p->answers == 1);
  REQUIRE(p->answer->rejected);
  CHECK(p->answer->rejected->kind == rejection_kind::failed);
  CHECK(thrown("decide:x") == 5);
  CHECK(other->ok());
  CHECK(n.row<account>("account", id)->tags == "open,y,");
  REQUIRE(n.node().show(operations::list_dead_letters{}).size() == 1);
  CHECK(n.node().show(operations::list_dead_letters{})[0]["message"] == "deposit");
  check_at_rest(n);
}

TEST_CASE("poison: given a short deadline, when the request keeps throwing, then its caller gets exactly one response") {
  poison_node n;
  const auto id = n.opened();
  fault always("decide:x");
  const auto p = n.send("account", id, deposit{1, "x"}, {}, {}, milliseconds(20));
  n.advance(milliseconds(2000));
  REQUIRE(p->answers == 1);
  CHECK(p->answer->rejected);
  CHECK(n.row<account>("account", id)->tags == "open,");
  check_at_rest(n);
}

TEST_CASE(
    "poison: given an ask that always throws, when its attempts are used up, then the whole transaction is rejected and nothing of it is "
    "kept") {
  poison_node n;
  const auto id = n.opened();
  fault always("book:t");
  const auto p = n.send("account", id, transfer{7, "t", "l"});
  n.advance(milliseconds(3000));
  REQUIRE(p->answers == 1);
  CHECK(p->answer->rejected->kind == rejection_kind::failed);
  CHECK(n.row<account>("account", id)->booked == 0);
  CHECK_FALSE(n.row<ledger>("ledger", 1));
  REQUIRE(n.node().show(operations::list_dead_letters{}).size() == 1);
  CHECK(n.node().show(operations::list_dead_letters{})[0]["message"] == "book");
  check_at_rest(n);
}

TEST_CASE(
    "poison: given handlers that throw twice and then work, then each step happens once and in order, for messages, requests and asks") {
  for (const auto* name : {"note:b", "decide:b", "book:b"}) {
    CAPTURE(name);
    poison_node n;
    const auto id = n.opened();
    fault twice(name, 2);
    const auto a = n.send("account", id, deposit{1, "a"});
    const auto b = n.send("account", id, transfer{2, "b", "l"});
    const auto c = n.send("account", id, deposit{3, "c"});
    n.advance(milliseconds(2000));
    CHECK(a->ok());
    CHECK(b->ok());
    CHECK(c->ok());
    CHECK(n.row<shadow>("shadow", id)->tags == n.row<account>("account", id)->tags);
    CHECK(n.row<shadow>("shadow", id)->sum == 106);
    CHECK(n.row<ledger>("ledger", 1)->sum == 2);
    if (std::string(name) == "note:b") CHECK(n.row<shadow>("shadow", id)->tags == "open,a,b,c,");
    CHECK(n.node().show(operations::list_dead_letters{}).empty());
    check_at_rest(n);
  }
}

TEST_CASE("poison: given a decider that throws after its participant's step, then the request fails, and that step is dropped") {
  poison_node n;
  const auto id = n.opened();
  fault once("replied:t", 1);
  const auto p = n.send("account", id, transfer{7, "t", "l"});
  n.advance(milliseconds(2000));
  REQUIRE(p->answers == 1);
  CHECK(p->answer->rejected->kind == rejection_kind::failed);
  CHECK(n.row<account>("account", id)->tags == "open,");
  CHECK_FALSE(n.row<ledger>("ledger", 1));
  CHECK(n.row<shadow>("shadow", id)->tags == "open,");
  CHECK(n.node().metrics().find("crema_steps_dropped_total 1") != std::string::npos);
  check_at_rest(n);
  CHECK_FALSE(n.ask("account", id, transfer{7, "t", "l"}).rejected);
  CHECK(n.row<ledger>("ledger", 1)->sum == 7);
  check_at_rest(n);
}

TEST_CASE(
    "poison: given an event that throws while it is folded, then the request fails, nothing is recorded, and the aggregate stays usable") {
  poison_node n;
  const auto id = n.opened();
  fault always("evolve:e");
  const auto p = n.send("account", id, deposit{1, "e"});
  const auto q = n.send("account", id, transfer{7, "e", "l"});
  n.advance(milliseconds(3000));
  CHECK(p->answers == 1);
  CHECK(p->answer->rejected->kind == rejection_kind::failed);
  CHECK(q->answers == 1);
  CHECK(q->answer->rejected->kind == rejection_kind::failed);
  CHECK_FALSE(n.ask("account", id, deposit{1, "f"}).rejected);
  CHECK(n.row<account>("account", id)->tags == "open,f,");
  CHECK_FALSE(n.row<ledger>("ledger", 1));
  check_at_rest(n);
}

TEST_CASE("poison: given an event without an evolve, then the request fails and nothing is recorded") {
  poison_node n;
  const auto id = n.opened();
  const auto p = n.send("account", id, confuse{});
  n.advance(milliseconds(2000));
  REQUIRE(p->answers == 1);
  CHECK(p->answer->rejected->kind == rejection_kind::failed);
  CHECK(n.event_names() == std::vector<std::string>{"Deposited", "Noted"});
  check_at_rest(n);
}

TEST_CASE("poison: given a recorded rejection that cannot be folded, then the caller gets one response and the aggregate stays usable") {
  poison_node n;
  const auto id = n.opened();
  {
    fault always("evolve:t");
    const auto p = n.send("account", id, transfer{-1, "t", "l", true});
    n.advance(milliseconds(3000));
    REQUIRE(p->answers == 1);
    CHECK(p->answer->rejected);
    CHECK(n.row<account>("account", id)->tags == "open,");
    CHECK(n.shared().contexts[0].restarts <= 6);
  }
  const auto p = n.send("account", id, transfer{-1, "t", "l", true});
  n.advance(milliseconds(100));
  REQUIRE(p->answers == 1);
  CHECK(p->answer->rejected->kind == rejection_kind::conflict);
  CHECK(n.row<account>("account", id)->tags == "open,!t,");
  check_at_rest(n);
}

TEST_CASE(
    "poison: given a message whose handler asks a participant, when the participant is stopped, then the message waits for it and is not "
    "lost") {
  poison_node n;
  const auto id = n.opened();
  n.switch_context("ledger", false);
  (void)n.ask("account", id, deposit{3, "ask1"});
  (void)n.ask("account", id, deposit{4, "later"});
  n.advance(milliseconds(20000));
  CHECK(n.row<shadow>("shadow", id)->tags == "open,");
  CHECK(n.node().show(operations::list_dead_letters{}).empty());
  n.switch_context("ledger", true);
  n.advance(milliseconds(10000));
  CHECK(n.row<shadow>("shadow", id)->tags == "open,ask1,later,");
  CHECK(n.row<ledger>("ledger", 1)->sum == 3);
  check_at_rest(n);
}

TEST_CASE(
    "poison: given a message whose handler asks a participant, when the participant always fails, then it is a dead letter and the others "
    "continue") {
  poison_node n;
  const auto id = n.opened();
  fault always("book:ask1");
  (void)n.ask("account", id, deposit{3, "ask1"});
  (void)n.ask("account", id, deposit{4, "later"});
  n.advance(milliseconds(20000));
  CHECK(n.row<shadow>("shadow", id)->tags == "open,later,");
  bool listed = false;
  for (const auto& letter : n.node().show(operations::list_dead_letters{})) listed = listed || letter["message"] == "note";
  CHECK(listed);
  check_at_rest(n);
}

}  // namespace crema::poison_test
