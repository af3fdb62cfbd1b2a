// Safeguards that matter only after a failure. Each test here fails without its safeguard.
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::safeguards_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

constexpr std::uint16_t shadows = 2, desk = 3;

}  // namespace

TEST_CASE("safeguard: given a step that is not on disk yet, when its aggregate would be passivated, then it stays active and goes on") {
  for (const bool for_room : {false, true}) {
    CAPTURE(for_room);
    auto s = few_partitions();
    s.partitions = 1;
    s.idle = milliseconds(500);
    s.passivate_above = for_room ? 1 : 512;
    plain_node n(s);
    const auto a = n.send("account", {}, deposit{1, "a"});
    n.run_actors();
    n.advance_without_disk(milliseconds(2000));
    if (for_room) {
      for (int others = 0; others < 4; ++others) {
        (void)n.send("account", {}, deposit{1, "o"});
        n.run_actors();
      }
    }
    const auto b = n.send("account", 1, deposit{1, "b"});
    n.run_until_idle();
    CHECK(a->ok());
    CHECK(b->ok());
    CHECK(n.row<account>("account", 1)->balance == 2);
    CHECK(n.row<account>("account", 1)->tags == "a,b,");
    check_accounts(n);
  }
}

TEST_CASE("safeguard: given a projector of an older epoch, when it writes, then nothing of it happens and a new one shows the event once") {
  plain_node n;
  n.node().shared().journal.set_epoch({desk, storage::view_partition}, 1000000);
  REQUIRE_FALSE(n.ask("account", {}, deposit{5, "a"}).rejected);
  CHECK_FALSE(n.view_row<statement>(0, 1));
  n.advance(milliseconds(2000));
  REQUIRE(n.view_row<statement>(0, 1));
  CHECK(n.view_row<statement>(0, 1)->lines == 1);
  check_at_rest(n);
}

TEST_CASE("safeguard: given a notifier of an older epoch, when it has delivered, then it consumes nothing and a new one delivers again") {
  plain_node n;
  n.sink->failures_left = 1;
  REQUIRE_FALSE(n.ask("account", {}, deposit{5, "a"}).rejected);
  n.node().shared().journal.set_epoch({desk, storage::call_partition}, 1000000);
  while (n.sink->delivered.empty()) {
    n.pass_time(milliseconds(1));
    n.run_until_idle();
  }
  CHECK(n.rows_in(storage::table::outbox) == 1);
  n.advance(milliseconds(2000));
  CHECK(n.rows_in(storage::table::outbox) == 0);
  CHECK(n.sink->delivered.size() == 2);
  check_at_rest(n);
}

TEST_CASE("safeguard: given messages that come while an outbox queue starts, few or more than are kept, then each is handled once") {
  for (const int messages : {1, 10500}) {  // a partition keeps 10,000
    CAPTURE(messages);
    auto s = few_partitions();
    s.partitions = 1;
    s.journal_queue_max = s.in_flight_max = 100000;
    plain_node n(s);
    REQUIRE_FALSE(n.ask("account", {}, deposit{1, {}}).rejected);
    caf::anon_send_exit(n.shared().directory.partition({shadows, 0}).get(), caf::exit_reason::kill);
    n.advance_without_disk(milliseconds(500));  // the restarted actor waits for its barrier
    answers all;
    for (int i = 0; i < messages; ++i) all.push_back(n.send("account", 1, deposit{1, {}}));
    n.run_until_idle();
    n.advance(milliseconds(100));
    CHECK(count_ok(all) == messages);
    CHECK(n.row<shadow>("shadow", 1)->sum == messages + 1);
    check_at_rest(n);
  }
}

}  // namespace crema::safeguards_test
