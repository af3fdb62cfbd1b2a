// Durable timers: each fires once, in order, also when the node or the timer service was down in between.
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/club.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::timers_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

struct timer_node : plain_node {
  std::string tags() { return row<account>("account", 1)->tags; }
};

}  // namespace

TEST_CASE("timers: given several, when their times come, then each fires once, in the order of their times, not before") {
  timer_node n;
  (void)n.ask("account", {}, remind_later{300, "c"});
  (void)n.ask("account", 1, remind_later{100, "a"});
  (void)n.ask("account", 1, remind_later{200, "b"});
  CHECK(n.rows_in(storage::table::timers) == 3);
  n.advance(milliseconds(99));
  CHECK(n.tags() == "(c),(a),(b),");
  n.advance(milliseconds(2));
  CHECK(n.tags() == "(c),(a),(b),a,");
  n.advance(milliseconds(1000));
  CHECK(n.tags() == "(c),(a),(b),a,b,c,");
  CHECK(n.rows_in(storage::table::timers) == 0);
}

TEST_CASE("timers: given a node that is down when timers come due, when it starts, then they fire at once, in order, and once") {
  timer_node n;
  (void)n.ask("account", {}, remind_later{200, "b"});
  (void)n.ask("account", 1, remind_later{100, "a"});
  (void)n.ask("account", 1, remind_later{10000, "c"});
  n.stop();
  n.clock().advance(milliseconds(5000));
  n.start();
  n.run_until_idle();
  CHECK(n.tags() == "(b),(a),(c),a,b,");
  n.crash();
  n.run_until_idle();
  CHECK(n.tags() == "(b),(a),(c),a,b,");
  n.advance(milliseconds(5100));
  CHECK(n.tags() == "(b),(a),(c),a,b,c,");
}

TEST_CASE("timers: given a crash at any step around the firing, then each fires exactly once") {
  for (const std::size_t items : {std::size_t{1}, std::size_t{4096}}) {
    for (int step = 0, left = 1; left > 0; ++step) {
      CAPTURE(items, step);
      auto s = few_partitions();
      s.batch_items_max = items;
      plain_node n(s);
      for (const auto* tag : {"a", "b"}) (void)n.ask("account", {}, remind_later{10, tag});
      n.pass_time(milliseconds(10));
      left = 1;
      for (int i = 0; i < step && left > 0; ++i) left = n.step() ? 1 : 0;
      n.crash();
      n.run_until_idle();
      n.advance(milliseconds(50));
      for (std::uint64_t id = 1; id <= 2; ++id) CHECK(times(n.row<account>("account", id)->tags, ",") == 2);
      CHECK(n.rows_in(storage::table::timers) == 0);
      CHECK(n.rows_in(storage::table::outbox) == 0);
    }
  }
}

TEST_CASE("timers: given a timer service that is killed at any step, with or without a stalled disk, then each timer fires exactly once") {
  for (const bool with_disk : {true, false}) {
    for (int step = 0, left = 1; left > 0; ++step) {
      CAPTURE(with_disk, step);
      timer_node n;
      const auto a = n.send("account", {}, remind_later{2, "a"});
      const auto b = n.send("account", {}, remind_later{3, "b"});
      left = 1;
      for (int i = 0; i < step && left > 0; ++i) {
        if (n.step()) continue;
        n.pass_time(milliseconds(1));
        left = n.rows_in(storage::table::timers) > 0 || n.coordinator().has_job() ? 1 : 0;
      }
      caf::anon_send_exit(n.shared().directory.timers.get(), caf::exit_reason::kill);
      if (!with_disk) n.advance_without_disk(milliseconds(30));
      n.run_until_idle();
      n.advance(milliseconds(60));
      CHECK(a->ok());
      CHECK(b->ok());
      for (std::uint64_t id = 1; id <= 2; ++id) CHECK(times(n.row<account>("account", id)->tags, ",") == 2);
      check_disk(n);
      CHECK(n.rows_in(storage::table::timers) == 0);
      CHECK(n.shared().contexts[0].outbox == 0);
    }
  }
}

TEST_CASE("timers: given a stopped context, when its timers come due, then they wait for its start") {
  timer_node n;
  (void)n.ask("account", {}, remind_later{100, "a"});
  n.switch_context("account", false);
  n.advance(milliseconds(500));
  CHECK(n.rows_in(storage::table::timers) == 0);
  CHECK(n.rows_in(storage::table::outbox) == 1);
  n.switch_context("account", true);
  n.advance(milliseconds(10));
  CHECK(n.tags() == "(a),a,");
  check_disk(n);
}

TEST_CASE("timers: given an account that is closed before its timer comes due, then the timer is consumed anyway") {
  timer_node n;
  (void)n.ask("account", {}, remind_later{100, "a"});
  (void)n.ask("account", 1, close_account{});
  n.advance(milliseconds(200));
  CHECK(n.rows_in(storage::table::timers) == 0);  // delivered to a closed account, whose rules decide
  CHECK(n.rows_in(storage::table::outbox) == 0);
  check_disk(n);
}

TEST_CASE("timers: given a decision that records nothing, then its timer is set all the same, and outlasts a crash") {
  timer_node n;
  (void)n.ask("account", {}, deposit{1, "open"});
  const auto key = GENERATE(std::optional<idempotency_key>(), std::optional(idempotency_key{{1}, 1}));
  REQUIRE_FALSE(n.ask("account", 1, remind_later{1000, "quiet.."}, key).rejected);
  for (int turn = 0; turn < 3; ++turn) {
    n.crash();
    n.run_until_idle();
    CHECK(n.rows_in(storage::table::timers) == 1);
    CHECK(n.tags() == "open,");
    n.advance(milliseconds(1001));
  }
  CHECK(n.tags() == "open,quiet,");
  check_at_rest(n);
}

TEST_CASE("timers: given a participant that only sets a timer, then it fires only if the transaction commits") {
  timer_node n;
  (void)n.ask("account", {}, transfer{10, "open", "l"});
  const bool fails = GENERATE(false, true);
  const fault asker("replied:later", fails ? 1 : 0);
  const auto sent = n.send("account", 1, transfer{7, "later", "l"});
  n.advance(milliseconds(3000));
  CHECK(sent->ok() == !fails);
  CHECK(all_rows<ledger>(n, "ledger").at(1).sum == (fails ? 10 : 17));
  check_at_rest(n);
}

TEST_CASE("timers: given a timer at an instant, when the clock is set back, then it still fires at that instant") {
  using namespace std::chrono_literals;
  stepped_node n(club::declaration(), {.partitions = 2, .clock_settle = 0ms});
  n.run_until_idle();
  n.ask("member", {}, club::join{"Ann", 1});
  n.ask("member", 1, club::spend_at{timestamp{n.clock().wall().ms + 2000}, 1});
  n.clock().jump(-8s);
  if (GENERATE(false, true)) n.crash();
  n.advance(9999ms);
  CHECK(n.row<club::member>("member", 1)->points == 1);
  n.advance(2ms);
  CHECK(n.row<club::member>("member", 1)->points == 2);
  n.ask("member", 1, club::spend_at{timestamp{-1}, 1});
  CHECK_FALSE(n.row<club::member>("member", 1));  // an instant in the past is due at once
}

TEST_CASE("timers: given many that are due together, then they fill no outbox, and each commit fires one batch") {
  constexpr std::uint64_t count = 4100;  // more than one step loads
  stepped_node n(club::declaration(), {.partitions = 2, .outbox_max = 10, .timers_max = count, .timer_batch_size = 100});
  n.run_until_idle();
  n.ask("member", {}, club::join{"Ann", 1});
  const club::spend_at later{timestamp{n.clock().wall().ms + 1000}, 1};
  for (std::uint64_t i = 1; i <= count; ++i) {
    n.send("member", 1, later);
    if (i % 100 == 0) n.run_until_idle();
  }
  CHECK_THAT(n.ask("member", 1, later).rejected.value().detail, Catch::Contains("runtime.timersMax"));
  n.crash();
  n.run_until_idle();
  n.pass_time(milliseconds(1000));
  for (auto left = count; left > 0; left -= 100) {
    REQUIRE(n.rows_in(storage::table::timers) == left);
    n.run_actors();
    while (n.commit()) {}
  }
  n.run_until_idle();
  CHECK(n.row<club::member>("member", 1)->points == count + 1);
  check_at_rest(n);
}

TEST_CASE("outcome: given a decision that records nothing after an ask, then the participant's step is recorded") {
  timer_node n;
  (void)n.ask("account", {}, transfer{10, "open", "l"});
  CHECK_FALSE(n.ask("account", 1, transfer{7, "only the ledger", "l"}).rejected);
  CHECK(all_rows<ledger>(n, "ledger").at(1).sum == 17);
  CHECK(n.tags() == "open,");
}

TEST_CASE("outcome: given an ask by id for a participant that is found by a key, then the request fails") {
  timer_node n;
  const auto sent = n.send("account", {}, transfer{7, "by id", "l"});
  n.advance(milliseconds(3000));
  REQUIRE((sent->done() && !sent->ok()));
  CHECK(all_rows<ledger>(n, "ledger").empty());
}

}  // namespace crema::timers_test
