// The operator's report of durable messages, each with its reason and age.
#include <nlohmann/json.hpp>

#include "core/encoding/json.hpp"
#include "tests/actors/at_rest_checks.hpp"
#include "tests/actors/backlogs.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::waiting_test {

using namespace crema::testing;
using nlohmann::json;
using std::chrono::milliseconds;

namespace {

constexpr std::uint16_t accounts = 0, desk = 3;

struct waiting_node : stepped_node {
  waiting_node() : stepped_node(test_system(), few_partitions()) {
    run_until_idle();
    (void)ask("account", {}, deposit{1, "open"});
  }
  json messages() { return node().show(operations::list_outbox{}).at("messages"); }
  std::string now() { return to_iso_text(clock().wall()); }
  void nobody_can_be_told() {
    sink->answers = [](const outgoing_notification&) { return delivery_report{call_result::kind::retry, "busy"}; };
  }
};

}  // namespace

TEST_CASE("outbox: given a stopped context, when a message waits for it, then it is listed with that reason until the context runs") {
  waiting_node n;
  n.switch_context("shadow", false);
  (void)n.ask("account", 1, deposit{1, "a"});
  const auto message =
      json{{"id", n.messages().at(0).at("id")}, {"kind", "message"}, {"from", "account/1"}, {"to", "shadow/1"}, {"message", "note"},
           {"state", "context stopped"},        {"since", n.now()}};
  CHECK(n.node().show(operations::list_outbox{}) == json{{"messages", json::array({message})}, {"more", 0}});
  CHECK(n.node().show(operations::list_outbox{{accounts}}).at("messages").empty());
  n.switch_context("shadow", true);
  CHECK(n.messages().empty());
}

TEST_CASE(
    "outbox: given a handler that cannot reach its participant, then its message is listed with the error, and the next one behind it") {
  waiting_node n;
  n.switch_context("ledger", false);
  (void)n.ask("account", 1, deposit{1, "ask1"});
  (void)n.ask("account", 1, deposit{1, "later"});
  n.advance(milliseconds(1000));
  const auto all = n.messages();
  REQUIRE(all.size() == 2);
  CHECK(all[0]["state"] == "failing");
  CHECK(all[0]["tries"] > 1);
  CHECK(all[0]["lastError"] == "The context 'ledger' is stopped; try again when it runs.");
  CHECK(all[1]["state"] == "queued");
  n.switch_context("ledger", true);
  n.advance(milliseconds(10000));
  CHECK(n.messages().empty());
}

TEST_CASE(
    "outbox: given an undeliverable notification, then it is listed with the error and its next attempt, without the receiver's name") {
  waiting_node n;
  n.nobody_can_be_told();
  (void)n.ask("account", 1, deposit{1, "to bert: one"});
  (void)n.ask("account", 1, deposit{1, "to bert: two"});
  const auto all = n.node().show(operations::list_outbox{{desk}}).at("messages");
  REQUIRE(all.size() == 2);
  CHECK(all[0]["message"] == "notification");
  CHECK(all[0]["state"] == "failing");
  CHECK(all[0]["lastError"] == "busy");
  CHECK(all[0]["nextTryInMs"] > 0);
  CHECK(all[1]["state"] == "queued");
  CHECK(all.dump().find("bert") == std::string::npos);
  n.sink->answers = nullptr;
  n.advance(milliseconds(1000));
  CHECK(n.messages().empty());
}

TEST_CASE("outbox: given a timer, then it is listed last, with the time when it is due") {
  waiting_node n;
  (void)n.ask("account", 1, remind_later{300, "a"});
  const auto due = to_iso_text({n.clock().wall().ms + 300});
  n.switch_context("shadow", false);
  (void)n.ask("account", 1, deposit{1, "b"});
  const auto all = n.messages();
  REQUIRE(all.size() == 2);
  CHECK(all[1]["state"] == "not due");
  CHECK(all[1]["dueAt"] == due);
  CHECK(all[1]["to"] == "account/1");
  n.clock().jump(milliseconds(300));  // no actor runs
  CHECK(n.messages()[1]["state"] == "in transit");
}

TEST_CASE("outbox: given more messages than are listed, then failing ones come first, then the oldest, and the rest are counted") {
  waiting_node n;
  n.switch_context("shadow", false);
  const auto oldest = n.now();
  for (int i = 0; i < 105; ++i) {
    (void)n.ask("account", {}, deposit{1, "a"});
    n.advance(milliseconds(1));
  }
  n.nobody_can_be_told();
  (void)n.ask("account", 1, deposit{1, "b"});
  const auto found = n.node().show(operations::list_outbox{});
  const auto& all = found["messages"];
  REQUIRE(all.size() == 100);
  CHECK(found["more"] == 7);
  CHECK(all[0]["state"] == "failing");
  CHECK(all[1]["since"] == oldest);
  for (std::size_t i = 2; i < all.size(); ++i) CHECK(all[i - 1]["since"].get<std::string>() < all[i]["since"].get<std::string>());
}

TEST_CASE("outbox: a filter finds messages beyond those that are listed, and a dry run selects the same ones") {
  waiting_node n;
  n.switch_context("shadow", false);
  for (int i = 0; i < 120; ++i) (void)n.ask("account", 1, deposit{1, "a"});
  n.advance(milliseconds(1000));
  (void)n.ask("account", 1, deposit{1, "b"});
  (void)n.ask("account", {}, deposit{1, "c"});
  const auto count = [&](const backlog_filter& filter) {
    const auto list = n.node().show(operations::list_outbox{filter});
    const auto selected = change_backlog(n, {backlog::outbox, backlog_action::drop, filter, true}).done;
    CHECK(list["messages"].size() + list["more"].get<std::size_t>() == selected);
    return selected;
  };
  CHECK(count({.older_than_ms = 1000}) == 120);
  CHECK(count({.newer_than_ms = 1000}) == 2);
  CHECK(count({.aggregate = {{accounts, 1}}, .newer_than_ms = 1000}) == 1);
  CHECK(count({.aggregate = {{n.system().context_named("shadow").index, 2}}}) == 1);
  CHECK(count({.kind = "message", .message = "note"}) == 122);
  CHECK(count({.context = desk}) + count({.kind = "call"}) + count({.message = "ring"}) + count({.error = "x"}) == 0);
}

TEST_CASE("outbox: dropping a failing message releases the next one, and keeps it as a dead letter") {
  waiting_node n;
  n.switch_context("ledger", false);
  (void)n.ask("account", 1, deposit{1, "ask1"});
  (void)n.ask("account", 1, deposit{1, "later"});
  n.advance(milliseconds(10000));
  CHECK(change_backlog(n, {backlog::outbox, backlog_action::drop, {.error = "'ledger' is stopped"}}).done == 1);
  n.advance(milliseconds(2));
  CHECK(n.row<shadow>("shadow", 1)->tags == "open,later,");
  n.switch_context("ledger", true);
  n.crash();
  n.run_until_idle();
  CHECK(change_backlog(n, {backlog::dead_letters, backlog_action::retry, {.error = "dropped by an operator"}}).done == 1);
  CHECK(n.row<shadow>("shadow", 1)->tags == "open,later,ask1,");
  check_at_rest(n);
}

TEST_CASE("outbox: a retry ends the backoff of a failing message, and names what it skips") {
  waiting_node n;
  n.switch_context("ledger", false);
  (void)n.ask("account", 1, deposit{1, "ask1"});
  (void)n.ask("account", 1, deposit{1, "later"});
  (void)n.ask("account", 1, remind_later{60000, "a"});
  n.advance(milliseconds(10000));
  n.switch_context("ledger", true);
  const auto outcome = change_backlog(n, {backlog::outbox, backlog_action::retry});
  CHECK((outcome.done == 1 && outcome.skipped == 1));
  CHECK(outcome.entries.at(1).reason == "This message is not waiting for a retry, so there is nothing to retry.");
  n.advance(milliseconds(2));
  CHECK(n.row<shadow>("shadow", 1)->tags == "open,ask1,later,");
  CHECK(change_backlog(n, {backlog::outbox, backlog_action::drop, {.kind = "timer"}}).skipped == 1);
}

TEST_CASE("outbox: given two drops that race with the start of the context, then each message is dropped or handled, once") {
  waiting_node n;
  n.switch_context("shadow", false);
  (void)n.ask("account", 1, deposit{1, "a"});
  const int commits = GENERATE(0, 1, 2, 3);
  std::uint64_t dropped = 0, skipped = 0;
  for (int i = 0; i < 2; ++i)
    n.node().run(operations::change_backlog{{backlog::outbox, backlog_action::drop}}, [&](const auto& o) {
      dropped += o->done;
      skipped += o->skipped;
    });
  n.run_actors();
  for (int i = 0; i < commits; ++i) {
    (void)n.commit();
    n.run_actors();
  }
  n.switch_context("shadow", true);
  CHECK(dropped == (commits == 0 ? 0 : 1));
  CHECK(dropped + skipped == 2);
  CHECK(change_backlog(n, {backlog::dead_letters, backlog_action::retry}).done == dropped);
  CHECK(n.row<shadow>("shadow", 1)->tags == "open,a,");
  check_at_rest(n);
}

}  // namespace crema::waiting_test
