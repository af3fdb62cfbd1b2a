// The bulkhead in front of a slow participant, in virtual time.
#include <caf/send.hpp>

#include "actors/supervision/services.hpp"
#include "tests/actors/scenarios.hpp"
#include "tests/support/leaving_caller.hpp"

namespace crema::bulkhead_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

constexpr std::uint16_t ledgers = 1;

/// Ledgers take `slow` for each booking.
actors::runtime_settings gated(milliseconds slow, std::uint32_t concurrent_max = 1, std::uint32_t queued_max = 1) {
  auto s = few_partitions();
  auto& c = s.contexts["ledger"];
  c.slow_min = c.slow_max = slow;
  c.bulkhead.concurrent_max = concurrent_max;
  c.bulkhead.queued_max = queued_max;
  c.bulkhead.call_timeout = milliseconds(500);
  c.bulkhead.window_calls_min = 4;
  c.bulkhead.half_open_probes = 2;
  c.bulkhead.open_time = milliseconds(1000);
  return s;
}

struct bulkhead_node : stepped_node {
  explicit bulkhead_node(actors::runtime_settings s) : stepped_node(test_system(), std::move(s)) { run_until_idle(); }
  actors::bulkhead_status& bulkhead() { return shared().contexts[ledgers].bulkhead; }
};

std::shared_ptr<stepped_node::pending> transfer_of_a_new_account(stepped_node& n, const std::string& ledger_name,
                                                                 milliseconds limit = milliseconds(5000)) {
  const auto p = n.send("account", {}, transfer{1, "t", ledger_name}, {}, {}, limit);
  n.run_until_idle();
  return p;
}

bool is_rejected(const stepped_node::pending& p) {
  return p.answers == 1 && p.answer->rejected && p.answer->rejected->kind == rejection_kind::overloaded &&
         p.answer->rejected->retry_after_ms > 0;
}

}  // namespace

TEST_CASE("bulkhead: given one slot and one queued ask, when a third arrives, then it is rejected immediately and the others run in turn") {
  bulkhead_node n(gated(milliseconds(100)));
  const auto a = transfer_of_a_new_account(n, "a"), b = transfer_of_a_new_account(n, "b"), c = transfer_of_a_new_account(n, "c");
  CHECK(n.bulkhead().in_flight == 1);
  CHECK(n.bulkhead().queued == 1);
  REQUIRE(c->answers == 1);
  CHECK(c->answer->rejected->kind == rejection_kind::overloaded);
  CHECK(c->answer->rejected->retry_after_ms > 0);
  CHECK(n.bulkhead().rejected == 1);
  n.advance(milliseconds(101));
  CHECK(a->ok());
  CHECK_FALSE(b->done());
  CHECK(n.bulkhead().queued == 0);
  n.advance(milliseconds(101));
  CHECK(b->ok());
  CHECK(n.bulkhead().passed == 2);
  CHECK(n.bulkhead().state == actors::circuit_state::closed);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("bulkhead: given a limit of two errors in a row, then the second timeout opens the circuit until a timely probe closes it") {
  auto s = gated(milliseconds(0));
  s.faults_enabled = true;
  auto& limits = s.contexts["ledger"].bulkhead;
  limits.window_calls_min = 100;
  limits.consecutive_errors = 2;
  limits.open_time = milliseconds(10'000);
  limits.half_open_probes = 1;
  bulkhead_node n(s);
  int ledger_number = 0;
  const auto transfer_within = [&](milliseconds time) {
    const auto p = transfer_of_a_new_account(n, std::to_string(++ledger_number));
    n.advance(time);
    return p;
  };
  const auto time_out = [&] {
    REQUIRE(n.node().try_read(
        operations::add_fault{{{"target", "ledger"}, {"kind", "slow"}, {"delayMinMs", 600}, {"delayMaxMs", 600}, {"count", 1}}}));
    REQUIRE(transfer_within(milliseconds(1200))->answer.value().rejected.value().kind == rejection_kind::timed_out);
  };
  time_out();
  CHECK(transfer_within(milliseconds(1))->ok());
  time_out();
  CHECK(n.bulkhead().state == actors::circuit_state::closed);
  time_out();  // after 500 ms, so the circuit has been open for 700 ms
  n.advance(milliseconds(9250));
  CHECK(is_rejected(*transfer_within(milliseconds(100))));
  CHECK(transfer_within(milliseconds(1))->ok());
  CHECK(n.bulkhead().state == actors::circuit_state::closed);
  CHECK(all_rows<ledger>(n, "ledger").size() == 2);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("bulkhead: given queued asks that can no longer finish, then they are rejected without being handled") {
  bulkhead_node n(gated(milliseconds(450), 1, 10));
  const auto a = transfer_of_a_new_account(n, "a"), b = transfer_of_a_new_account(n, "b"), c = transfer_of_a_new_account(n, "c");
  const auto hasty = transfer_of_a_new_account(n, "d", milliseconds(100));
  n.advance(milliseconds(110));
  CHECK(is_rejected(*hasty));  // although it is queued behind asks with later deadlines
  n.advance(milliseconds(345));
  CHECK(a->ok());
  CHECK(is_rejected(*b));  // 50 ms are left, and the participant has just needed 450
  CHECK(is_rejected(*c));
  CHECK(n.bulkhead().passed == 1);
  CHECK(n.bulkhead().window_failed == 0);
  CHECK(all_rows<ledger>(n, "ledger").size() == 1);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("bulkhead: given an ask with less time than the participant recently needed, then it is rejected at once, but not for ever") {
  bulkhead_node n(gated(milliseconds(200)));
  transfer_of_a_new_account(n, "a");
  n.advance(milliseconds(200));
  CHECK(is_rejected(*transfer_of_a_new_account(n, "b", milliseconds(199))));
  n.advance(milliseconds(500));
  CHECK_FALSE(transfer_of_a_new_account(n, "c", milliseconds(199))->done());
  CHECK(n.bulkhead().passed == 2);
}

TEST_CASE(
    "bulkhead: given an ask that times out because it was queued, then it keeps its slot and does not count against the participant") {
  auto s = gated(milliseconds(10));
  s.faults_enabled = true;
  s.contexts["ledger"].bulkhead.consecutive_errors = 1;
  bulkhead_node n(s);
  for (int i = 0; i < 20; ++i) {
    transfer_of_a_new_account(n, "quick");
    n.advance(milliseconds(10));
  }
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "ledger"}, {"kind", "slow"}, {"delayMinMs", 300}, {"delayMaxMs", 300}}}));
  const auto a = transfer_of_a_new_account(n, "a"), b = transfer_of_a_new_account(n, "b");
  n.advance(milliseconds(510));
  CHECK(a->ok());
  REQUIRE(b->done());
  CHECK(b->answer->rejected->kind == rejection_kind::timed_out);
  CHECK(n.bulkhead().in_flight == 1);
  n.advance(milliseconds(100));
  CHECK(n.bulkhead().state == actors::circuit_state::closed);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("bulkhead: given handlers that hang, then they keep their slots, and the rejections open the circuit") {
  auto s = gated(milliseconds(0), 2, 0);
  s.faults_enabled = true;
  bulkhead_node n(s);
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "ledger"}, {"kind", "hang"}}}));
  for (int i = 0; i < 8; ++i) {
    transfer_of_a_new_account(n, "l" + std::to_string(i));
    n.advance(milliseconds(200));
  }
  CHECK(n.bulkhead().passed == 2);
  CHECK(n.bulkhead().in_flight == 2);
  CHECK(n.bulkhead().opening.get());
  n.node().read(operations::remove_faults{});
  n.advance(milliseconds(200));
  CHECK(n.bulkhead().in_flight == 0);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("bulkhead: given an open circuit and no call, then it shows half open when its time has passed") {
  bulkhead_node n(gated(milliseconds(600), 100, 100));
  for (int i = 0; i < 4; ++i) transfer_of_a_new_account(n, "l" + std::to_string(i));
  n.advance(milliseconds(1499));
  CHECK(n.bulkhead().state == actors::circuit_state::open);
  n.advance(milliseconds(1));
  CHECK(n.bulkhead().state == actors::circuit_state::half_open);
}

TEST_CASE("bulkhead: given queued work whose client has gone, then it is dropped, in the bulkhead and behind a busy aggregate") {
  bulkhead_node n(gated(milliseconds(100)));
  const auto client = std::make_shared<leaving_caller>();
  const auto send = [&](std::optional<std::uint64_t> id) {
    command_request r;
    r.id = id;
    r.command = value::of(transfer{1, "t", "l"});
    r.client = client;
    const auto p = n.send(std::move(r));
    n.run_until_idle();
    return p;
  };
  const auto begun = send({}), in_bulkhead = send({}), behind_aggregate = send(1);
  client->gone = true;
  n.advance(milliseconds(101));
  CHECK(begun->ok());
  CHECK(is_rejected(*in_bulkhead));
  CHECK(is_rejected(*behind_aggregate));
  CHECK(n.bulkhead().passed == 1);
  CHECK(n.bulkhead().rejected == 1);
  check_at_rest(n);
}

TEST_CASE("bulkhead: given a queue of new requests, then the ask of a request that has begun is served first") {
  bulkhead_node n(gated(milliseconds(100), 1, 10));
  const auto running = transfer_of_a_new_account(n, "a"), queued = transfer_of_a_new_account(n, "b");
  auto& transactions = n.shared().transactions;
  const auto asker = transactions.begin({}, transactions.next_age(), {});
  auto message = std::make_shared<actors::delivery>(n.shared().dispatcher, actors::delivery::ask{.transaction = asker});
  message->to = {0, ++n.shared().contexts[0].last_id, {}};
  message->payload = value::of(transfer{1, "t", "c"});
  n.shared().dispatcher.deliver(std::move(message));  // an account that was itself asked now asks a ledger
  n.run_until_idle();
  REQUIRE(n.bulkhead().queued == 2);
  n.advance(milliseconds(210));
  CHECK(running->ok());
  CHECK_FALSE(queued->done());
  n.advance(milliseconds(100));
  CHECK(queued->ok());
  transactions.abort(*asker);
}

TEST_CASE("bulkhead: given a crashed partition, then an ask waits for its restart if that leaves enough time, and is rejected otherwise") {
  auto s = gated(milliseconds(10));
  s.partitions = 1;
  s.backoff_min = s.backoff_max = milliseconds(200);  // with jitter, at least 100
  bulkhead_node n(s);
  caf::anon_send_exit(n.shared().directory.partition({ledgers, 0}).get(), caf::exit_reason::kill);
  n.run_until_idle();
  const auto hasty = transfer_of_a_new_account(n, "a", milliseconds(90)), patient = transfer_of_a_new_account(n, "b");
  REQUIRE(is_rejected(*hasty));
  CHECK(hasty->answer->rejected->retry_after_ms >= 100);
  CHECK(n.bulkhead().queued == 1);
  n.advance(milliseconds(220));
  CHECK(patient->ok());
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("bulkhead: given partitions that keep crashing, then the circuit opens without any ask") {
  auto s = gated(milliseconds(10));
  s.faults_enabled = true;
  bulkhead_node n(s);
  REQUIRE(n.node().try_read(operations::add_fault{{{"target", "ledger/partition-0"}, {"kind", "crash"}, {"count", 4}}}));
  n.advance(milliseconds(200));
  REQUIRE(n.bulkhead().state == actors::circuit_state::open);
  CHECK(n.bulkhead().opening.get()->last_error == "'ledger/partition-0' has crashed.");
}

TEST_CASE(
    "bulkhead: given a participant that does not answer in time, when enough calls failed, then the circuit opens, rejects at once, "
    "probes, "
    "and closes") {
  auto s = gated(milliseconds(0), 100, 100);
  s.contexts["ledger"].slow_min = s.contexts["ledger"].slow_max = milliseconds(600);
  bulkhead_node n(s);
  std::vector<std::shared_ptr<stepped_node::pending>> first;
  for (int i = 0; i < 6; ++i) first.push_back(transfer_of_a_new_account(n, "l" + std::to_string(i)));
  n.advance(milliseconds(505));
  for (const auto& p : first) CHECK(p->answer->rejected->kind == rejection_kind::timed_out);
  CHECK(n.bulkhead().state == actors::circuit_state::open);
  const auto why = n.bulkhead().opening.get();
  REQUIRE(why);
  CHECK(why->window.calls == 4);  // enough calls to compute the rates
  CHECK(why->window.failed == 4);
  CHECK(why->last_error == "'ledger' did not answer in time.");
  const auto rejected = transfer_of_a_new_account(n, "x");
  REQUIRE(rejected->answers == 1);
  CHECK(rejected->answer->rejected->kind == rejection_kind::overloaded);
  CHECK(rejected->answer->rejected->retry_after_ms >= 990);
  CHECK(rejected->answer->rejected->retry_after_ms <= 1000);
  n.advance(milliseconds(1010));
  // A failed probe opens the circuit again.
  const auto bad = transfer_of_a_new_account(n, "x");
  CHECK(n.bulkhead().state == actors::circuit_state::half_open);
  n.advance(milliseconds(505));
  CHECK(bad->answer->rejected->kind == rejection_kind::timed_out);
  CHECK(n.bulkhead().state == actors::circuit_state::open);
  CHECK(n.bulkhead().opening.get()->window.calls == 1);
  CHECK(transfer_of_a_new_account(n, "x")->answer->rejected->kind == rejection_kind::overloaded);
  n.advance(milliseconds(2000));
  CHECK(all_rows<ledger>(n, "ledger").empty());
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE(
    "bulkhead: given an open circuit, when the participant recovers, then the required successful probes close it, and further asks wait") {
  bulkhead_node n(gated(milliseconds(10), 100, 100));
  {
    fault always("book:t");
    std::vector<std::shared_ptr<stepped_node::pending>> all;
    for (int i = 0; i < 6; ++i) all.push_back(transfer_of_a_new_account(n, "l" + std::to_string(i)));
    n.advance(milliseconds(2000));
    for (const auto& p : all) CHECK(p->answers == 1);
  }
  // The circuit has seen only failures, regardless of its states in between. Now it waits for its probes.
  n.advance(milliseconds(1100));
  const auto a = transfer_of_a_new_account(n, "a"), b = transfer_of_a_new_account(n, "b");
  CHECK(n.bulkhead().state == actors::circuit_state::half_open);
  const auto c = transfer_of_a_new_account(n, "c");
  REQUIRE(c->answers == 1);
  CHECK(c->answer->rejected->kind == rejection_kind::overloaded);
  n.advance(milliseconds(20));
  CHECK(a->ok());
  CHECK(b->ok());
  CHECK(n.bulkhead().state == actors::circuit_state::closed);
  const auto d = transfer_of_a_new_account(n, "d");
  n.advance(milliseconds(20));
  CHECK(d->ok());
  check_accounts(n);
}

TEST_CASE("bulkhead: given an open circuit and no free slot, then an ask is rejected immediately instead of being queued") {
  auto s = gated(milliseconds(600), 5, 100);
  s.contexts["ledger"].bulkhead.window_calls_min = 2;
  bulkhead_node n(s);
  // Two asks time out first, and open the circuit while the other slots are in use.
  std::vector<std::shared_ptr<stepped_node::pending>> slow;
  for (int i = 0; i < 2; ++i) slow.push_back(transfer_of_a_new_account(n, "k" + std::to_string(i)));
  n.advance(milliseconds(450));
  for (int i = 0; i < 8; ++i) slow.push_back(transfer_of_a_new_account(n, "l" + std::to_string(i)));
  CHECK(n.bulkhead().in_flight == 5);
  CHECK(n.bulkhead().queued == 5);
  n.advance(milliseconds(56));
  CHECK(n.bulkhead().state == actors::circuit_state::open);
  CHECK(n.bulkhead().queued == 0);  // the queued asks were rejected too
  const auto p = transfer_of_a_new_account(n, "y");
  REQUIRE(p->answers == 1);
  CHECK(p->answer->rejected->kind == rejection_kind::overloaded);
  n.advance(milliseconds(2000));
  for (const auto& q : slow) CHECK(q->answers == 1);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("bulkhead: given a stopped participant, when it is asked often, then each is rejected at once and the circuit stays closed") {
  bulkhead_node n(gated(milliseconds(10), 100, 100));
  n.switch_context("ledger", false);
  for (int i = 0; i < 30; ++i) {
    const auto p = transfer_of_a_new_account(n, "l");
    REQUIRE(p->answers == 1);
    CHECK(p->answer->rejected->kind == rejection_kind::stopped);
  }
  CHECK(n.bulkhead().state == actors::circuit_state::closed);
  n.switch_context("ledger", true);
  const auto p = transfer_of_a_new_account(n, "l");
  n.advance(milliseconds(20));
  CHECK(p->ok());
  check_at_rest(n);
}

TEST_CASE("bulkhead: a participant's business rejection does not count as a failure") {
  bulkhead_node n(gated(milliseconds(0), 100, 100));
  for (int i = 0; i < 30; ++i) {
    const auto a = n.ask("account", {}, transfer{-1, "t", "l"});
    CHECK(a.rejected->kind == rejection_kind::conflict);
  }
  CHECK(n.bulkhead().state == actors::circuit_state::closed);
  check_at_rest(n);
}

TEST_CASE(
    "deadlines: given a caller with less time than the transaction may take, then the participant's time is cut to the caller's, and "
    "nothing late is "
    "kept") {
  bulkhead_node n(gated(milliseconds(100), 10, 10));
  const auto p = n.send("account", {}, transfer{1, "t", "l"}, {}, {}, milliseconds(60));
  n.run_until_idle();
  n.advance(milliseconds(66));
  REQUIRE(p->answers == 1);
  CHECK(p->answer->rejected->kind == rejection_kind::timed_out);
  n.advance(milliseconds(2000));
  CHECK(all_rows<ledger>(n, "ledger").empty());
  CHECK(all_rows<account>(n, "account").empty());
  check_at_rest(n);
}

TEST_CASE("deadlines: given a request that expires while queued, then it is rejected without being handled") {
  bulkhead_node n(gated(milliseconds(200), 10, 10));
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "open"}).rejected);
  const auto slow = n.send("account", 1, transfer{1, "t", "l"});
  const auto late = n.send("account", 1, deposit{5, "late"}, {}, {}, milliseconds(100));
  const auto patient = n.send("account", 1, deposit{5, "patient"});
  n.run_until_idle();
  n.advance(milliseconds(210));
  CHECK(slow->ok());
  CHECK(patient->ok());
  REQUIRE(late->answers == 1);
  CHECK(late->answer->rejected->kind == rejection_kind::timed_out);
  CHECK(n.row<account>("account", 1)->tags == "open,t,patient,");
}

}  // namespace crema::bulkhead_test
