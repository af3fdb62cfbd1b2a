// One aggregate's life: found by id or key, gone, asleep and active, at its limits.
#include <caf/scheduler/test_coordinator.hpp>
#include <caf/send.hpp>
#include <nlohmann/json.hpp>

#include "actors/supervision/services.hpp"
#include "core/encoding/codec.hpp"
#include "storage/layout/layout.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/scenarios.hpp"

namespace crema::entity_test {

using namespace crema::testing;
using std::chrono::milliseconds;

namespace {

idempotency_key key_of(std::uint8_t n) {
  idempotency_key k;
  k.key.fill(n);
  k.fingerprint = n;
  return k;
}

}  // namespace

TEST_CASE("node: the timeline continues after a crash, and a new timeline begins on an empty disk") {
  stepped_node n(test_system());
  const std::string timeline(n.node().timeline());
  CHECK(timeline.size() == 16);
  n.crash();
  CHECK(n.node().timeline() == timeline);
  actors::runtime_settings other;
  other.seed = 1;
  stepped_node empty(test_system(), other);
  CHECK(empty.node().timeline() != timeline);
}

TEST_CASE("entity: given a message that was handled, then it counts as outstanding until what it did can be read") {
  plain_node n;
  const auto& outstanding = n.shared().contexts[n.system().context_named("shadow").index].outbox;
  (void)n.send("account", {}, deposit{5, "a"});
  n.run_actors();
  CHECK(outstanding == 1);
  CHECK_FALSE(n.row<shadow>("shadow", 1));
  n.run_until_idle();
  CHECK(outstanding == 0);
  CHECK(n.row<shadow>("shadow", 1));
}

TEST_CASE("entity: concurrent requests for one key reach one aggregate, even after passivation and a crash") {
  auto s = few_partitions();
  s.idle = milliseconds(500);
  plain_node n(s);
  answers all;
  for (int i = 0; i < 10; ++i) all.push_back(n.send("account", {}, transfer{1, "t", i % 2 == 0 ? "even" : "odd"}));
  n.run_until_idle();
  n.advance(milliseconds(2000));  // all entities are passivated
  CHECK(n.shared().active == 0);
  for (int i = 0; i < 2; ++i) all.push_back(n.send("account", {}, transfer{1, "t", i % 2 == 0 ? "even" : "odd"}));
  n.crash();
  n.run_until_idle();
  for (int i = 0; i < 2; ++i) all.push_back(n.send("account", {}, transfer{1, "t", i % 2 == 0 ? "even" : "odd"}));
  n.run_until_idle();
  const auto ledgers = all_rows<ledger>(n, "ledger");
  CHECK(ledgers.size() == 2);
  for (const auto& [id, l] : ledgers) CHECK(l.sum == 6);
  CHECK(count_ok(all) == 12);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("entity: given an aggregate that is gone, then it is not found, whether it is active or passivated") {
  for (const bool passivated : {false, true}) {
    auto s = few_partitions();
    s.idle = milliseconds(500);
    plain_node n(s);
    REQUIRE_FALSE(n.ask("account", {}, deposit{5, "a"}).rejected);
    REQUIRE_FALSE(n.ask("account", 1, close_account{}).rejected);
    if (passivated) n.advance(milliseconds(2000));
    CHECK_FALSE(n.row<account>("account", 1));
    CHECK(n.ask("account", 1, deposit{1, "b"}).rejected->kind == rejection_kind::not_found);
    CHECK(n.ask("account", 1, close_account{}).rejected->kind == rejection_kind::not_found);
    check_disk(n);
    check_at_rest(n);
  }
}

TEST_CASE("entity: given two callers with the same version, when both change the aggregate, then one of them wins and the other is stale") {
  plain_node n;
  REQUIRE_FALSE(n.ask("account", {}, deposit{5, "a"}).rejected);
  const auto p = n.send("account", 1, deposit{1, "b"}, {}, 1);
  const auto q = n.send("account", 1, deposit{1, "c"}, {}, 1);
  const auto ahead = n.send("account", 1, deposit{1, "d"}, {}, 3);
  n.run_until_idle();
  CHECK(p->ok());
  CHECK(p->answer->resource.version == 2);
  CHECK(q->answer->rejected->kind == rejection_kind::stale);
  CHECK(ahead->answer->rejected->kind == rejection_kind::stale);
  CHECK(n.row<account>("account", 1)->tags == "a,b,");
}

TEST_CASE("entity: given two callers who send back what both have read, when one changes it, then the other is rejected") {
  plain_node n;
  REQUIRE_FALSE(n.ask("account", {}, deposit{5, "a"}).rejected);
  const auto read = value::of(*n.row<account>("account", 1));
  const auto send = [&](std::vector<std::size_t> fields) {
    command_request r;
    r.context = n.system().context_named("account").index;
    r.id = 1;
    r.command = value::of(deposit{1, "b"});
    r.read_only = {read, std::move(fields)};
    return n.send(std::move(r));
  };
  const auto first = send({0}), second = send({0});
  n.run_until_idle();
  CHECK(first->ok());
  REQUIRE(second->answer->rejected);
  CHECK(second->answer->rejected->kind == rejection_kind::invalid);
  CHECK(second->answer->rejected->field == account::fields()[0].name);
}

TEST_CASE("entity: given transactions under way, when their aggregates would be passivated, then they stay active and finish") {
  auto s = few_partitions();
  s.idle = milliseconds(500);
  s.active_max = 4;
  s.contexts["ledger"].slow_min = s.contexts["ledger"].slow_max = milliseconds(1500);
  plain_node n(s);
  answers all;
  for (int i = 0; i < 5; ++i) all.push_back(n.send("account", {}, transfer{1, "t", "l" + std::to_string(i)}));
  n.run_until_idle();
  n.advance(milliseconds(1400));
  CHECK(n.shared().active >= 5);
  n.advance(milliseconds(200));
  CHECK(count_ok(all) == 5);
  n.advance(milliseconds(2000));
  CHECK(n.shared().active == 0);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("entity: given an aggregate that was passivated with messages on their way, then they activate it, in order") {
  auto s = few_partitions();
  s.idle = milliseconds(500);
  for (int step = 0; step < 60; ++step) {
    CAPTURE(step);
    plain_node n(s);
    REQUIRE_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
    n.advance(milliseconds(400));
    n.pass_time(milliseconds(700));  // the passivation is due
    for (int i = 0; i < step; ++i) (void)n.step();
    const auto p = n.send("account", 1, deposit{1, "b"});
    const auto q = n.send("account", 1, deposit{1, "c"});
    n.run_until_idle();
    CHECK(p->ok());
    CHECK(q->ok());
    CHECK(n.row<account>("account", 1)->tags == "a,b,c,");
    check_accounts(n);
    check_at_rest(n);
  }
}

TEST_CASE("limits: a request beyond the in-flight limit is rejected, and requests are accepted again after the others complete") {
  auto s = few_partitions();
  s.in_flight_max = 3;
  plain_node n(s);
  answers all;
  for (int i = 0; i < 3; ++i) all.push_back(n.send("account", {}, deposit{1, "a"}));
  const auto beyond = n.send("account", {}, deposit{1, "a"});
  REQUIRE(beyond->answers == 1);
  CHECK(beyond->answer->rejected->kind == rejection_kind::overloaded);
  CHECK(beyond->answer->rejected->retry_after_ms > 0);
  n.run_until_idle();
  CHECK(count_ok(all) == 3);
  CHECK_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  check_at_rest(n);
}

TEST_CASE("limits: given a disk that is behind, when the journal's queue is full, then requests are rejected until it has caught up") {
  auto s = few_partitions();
  s.journal_queue_max = 5;
  plain_node n(s);
  answers all;
  while (n.node().shared().journal.depth() < 5) {
    all.push_back(n.send("account", {}, deposit{1, "a"}));
    n.run_actors();
  }
  const auto beyond = n.send("account", {}, deposit{1, "a"});
  REQUIRE(beyond->answers == 1);
  CHECK(beyond->answer->rejected->kind == rejection_kind::overloaded);
  n.run_until_idle();
  CHECK(count_ok(all) == static_cast<std::int64_t>(all.size()));
  CHECK_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  check_at_rest(n);
}

TEST_CASE(
    "limits: given a full disk, then the node is not ready and rejects requests, finishes work in progress, and recovers when space is "
    "freed") {
  const auto plan = std::make_shared<storage::fault_plan>();
  plain_node n(few_partitions(), storage::make_faulty_store(storage::make_memory_store(), plan));
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  const auto under_way = n.send("account", 1, transfer{1, "t", "l"});
  plan->set_space_available(false);
  const auto beyond = n.send("account", {}, deposit{1, "a"});
  REQUIRE(beyond->answers == 1);
  CHECK(beyond->answer->rejected->kind == rejection_kind::overloaded);
  CHECK(beyond->answer->rejected->detail.find("data.reserveBytes") != std::string::npos);
  CHECK_FALSE(n.node().ready());
  CHECK(n.node().live());
  CHECK(testing::health_of(n)["storage"]["status"] == "DOWN");
  n.run_until_idle();
  CHECK(under_way->ok());
  plan->set_space_available(true);
  CHECK(n.node().ready());
  CHECK(testing::health_of(n)["storage"]["status"] == "UP");
  CHECK_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("limits: given a stopped receiver, when its backlog reaches the limit, then requests are rejected until it is consumed") {
  auto s = few_partitions();
  s.outbox_max = 4;
  plain_node n(s);
  n.switch_context("shadow", false);
  for (int i = 0; i < 4; ++i) REQUIRE_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  CHECK(n.ask("account", {}, deposit{1, "a"}).rejected->kind == rejection_kind::overloaded);
  n.switch_context("shadow", true);
  n.advance(milliseconds(10));
  CHECK_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  check_accounts(n);
  check_at_rest(n);
}

TEST_CASE("limits: a busy aggregate with a full queue rejects requests but never durable messages, and serves the queue in order") {
  auto s = few_partitions();
  s.mailbox_max = 2;
  s.contexts["ledger"].slow_min = s.contexts["ledger"].slow_max = milliseconds(100);
  plain_node n(s);
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  const auto busy = n.send("account", 1, transfer{1, "t", "l"});
  const auto b = n.send("account", 1, deposit{1, "b"}), c = n.send("account", 1, deposit{1, "c"}),
             d = n.send("account", 1, deposit{1, "d"});
  n.run_until_idle();
  REQUIRE(d->answers == 1);
  CHECK(d->answer->rejected->kind == rejection_kind::overloaded);
  n.advance(milliseconds(110));
  CHECK(busy->ok());
  CHECK(b->ok());
  CHECK(c->ok());
  CHECK(n.row<account>("account", 1)->tags == "a,t,b,c,");
  // A shadow that waits for a participant accepts all durable messages.
  answers all;
  all.push_back(n.send("account", 1, deposit{1, "ask1"}));
  n.run_until_idle();
  for (int i = 0; i < 5; ++i) {
    all.push_back(n.send("account", 1, deposit{1, "m" + std::to_string(i)}));
    n.run_until_idle();
  }
  n.advance(milliseconds(200));
  CHECK(count_ok(all) == 6);
  CHECK(n.row<shadow>("shadow", 1)->tags == n.row<account>("account", 1)->tags);
  check_at_rest(n);
}

TEST_CASE("limits: given idle aggregates, when one more than the limit is active, then only the longest idle is passivated") {
  auto s = few_partitions();
  s.partitions = 1;
  s.passivate_above = 8;
  plain_node n(s);
  const auto active = [&] { return n.shared().active.load(); };
  std::uint64_t placed = 0;
  while (active() < 8) REQUIRE_FALSE(n.ask("account", {}, deposit{1, "t" + std::to_string(++placed)}).rejected);
  CHECK(active() == 8);
  REQUIRE_FALSE(n.ask("account", 1, deposit{1, "again"}).rejected);  // active still, and now the one that was used last
  CHECK(active() == 8);
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "one more"}).rejected);
  CHECK(active() <= 8);
  CHECK(n.row<account>("account", 1)->balance == 2);
  check_at_rest(n);
}

TEST_CASE("limits: given more at work than are kept active, when all of them wait, then nobody is rejected and all finish") {
  auto s = few_partitions();
  s.passivate_above = 4;
  s.contexts["ledger"].slow_min = s.contexts["ledger"].slow_max = milliseconds(1000);
  plain_node n(s);
  answers all;
  for (int i = 0; i < 40; ++i) all.push_back(n.send("account", {}, transfer{1, "t", "l" + std::to_string(i)}));
  n.run_until_idle();
  CHECK(n.shared().active >= 40);
  n.advance(milliseconds(3000));
  CHECK(count_ok(all) == 40);
  CHECK(n.shared().active <= 4);
  check_at_rest(n);
}

TEST_CASE(
    "limits: given more aggregates active than half over the limit, when a request needs one more, then it is rejected, and taken again "
    "later") {
  auto s = few_partitions();
  s.active_max = 4;
  s.contexts["ledger"].slow_min = s.contexts["ledger"].slow_max = milliseconds(1000);
  plain_node n(s);
  answers all;
  for (int i = 0; i < 12; ++i) {
    all.push_back(n.send("account", {}, transfer{1, "t", "l" + std::to_string(i)}));
    n.run_until_idle();
  }
  CHECK(n.shared().active >= 6);
  CHECK(all.back()->answers == 1);
  CHECK(all.back()->answer->rejected->kind == rejection_kind::overloaded);
  n.advance(milliseconds(3000));
  CHECK(n.shared().active <= 4);
  CHECK_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  check_at_rest(n);
}

TEST_CASE("idempotency: a key returns the stored response until it expires, and afterwards the request counts as new") {
  auto s = few_partitions();
  s.idempotency_ttl = milliseconds(1000);
  plain_node n(s);
  const auto first = n.ask("account", {}, deposit{1, "a"}, key_of(1));
  REQUIRE_FALSE(first.rejected);
  n.clock().advance(milliseconds(1000));
  const auto again = n.ask("account", {}, deposit{1, "a"}, key_of(1));
  CHECK(again.replayed);
  CHECK(again.resource.id == first.resource.id);
  n.clock().advance(milliseconds(1));
  const auto later = n.ask("account", {}, deposit{1, "a"}, key_of(1));
  CHECK_FALSE(later.replayed);
  CHECK(later.resource.id == first.resource.id + 1);
  CHECK(n.rows_in(storage::table::idempotency) == 1);
  n.advance(milliseconds(12000));
  CHECK(n.rows_in(storage::table::idempotency) == 0);  // the housekeeper removed the key
  check_at_rest(n);
}

TEST_CASE("idempotency: given a clock that is set days ahead, by mistake or at last, then what was answered before it is still known") {
  const auto at_start = GENERATE(false, true);  // a machine that boots before its time is set
  plain_node n(few_partitions());
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "a"}, key_of(1)).rejected);
  n.clock().jump(std::chrono::hours(40 * 24));
  if (at_start) n.crash();
  n.advance(milliseconds(30'000));  // the clock has followed the jump, and the housekeeper has run
  CHECK(n.ask("account", {}, deposit{1, "a"}, key_of(1)).replayed);
  check_at_rest(n);
}

TEST_CASE("idempotency: given 20,000 keys a second whose time is over, then they go as fast, a thousand a commit at the most") {
  constexpr std::uint64_t came = 100'000, young = 5'000;  // came: in the five seconds between two housekeeper runs
  plain_node n(few_partitions());
  const auto put = n.disk()->write();
  for (std::uint64_t k = 0; k < came + young; ++k) {
    const timestamp at{n.clock().wall().ms - (k < came ? 25 : 1) * 3'600'000};
    put->put(
        storage::table::idempotency, storage::number_key(k * 0x9E3779B97F4A7C15) + storage::number_key(k),
        storage::idempotency_value(1, at, stored_id_of("account"), 1, storage::encode_row({k < came ? 1U : 2U, 1}, value::of(account{}))));
  }
  std::string ages;  // nodes have run for more than a day since the first record
  for (const std::uint64_t number : {0U, 2U, 25U * 3'600'000}) wire::put_varint(ages, number);
  put->put(storage::table::meta, storage::record_ages_key(), ages);
  put->commit();
  n.crash();
  n.run_until_idle();
  n.advance_without_disk(milliseconds(5000));  // the housekeeper runs
  auto left = n.rows_in(storage::table::idempotency);
  for (int commits = 0; left > young && commits < 200; ++commits) {
    REQUIRE(n.commit());
    n.run_actors();
    const auto now = n.rows_in(storage::table::idempotency);
    REQUIRE(left - now <= 1000);
    left = now;
  }
  CHECK(left == young);
}

TEST_CASE("idempotency: given a rejected request, when it comes again under its key, then it is retried") {
  plain_node n;
  CHECK(n.ask("account", {}, deposit{-1, "a"}, key_of(1)).rejected);
  CHECK(n.rows_in(storage::table::idempotency) == 0);
  CHECK(n.ask("account", {}, deposit{-1, "a"}, key_of(1)).rejected);
  check_at_rest(n);
}

TEST_CASE(
    "idempotency: given a key whose request changed nothing, when it comes again, then the stored response is returned and the aggregate "
    "is as it was") {
  plain_node n;
  REQUIRE_FALSE(n.ask("account", {}, deposit{1, "a"}).rejected);
  const transfer only_the_ledger{1, "only the ledger", "l"};
  REQUIRE_FALSE(n.ask("account", 1, only_the_ledger, key_of(2)).rejected);
  CHECK(n.ask("account", 1, only_the_ledger, key_of(2)).replayed);
  n.crash();
  n.run_until_idle();
  CHECK(n.ask("account", 1, only_the_ledger, key_of(2)).replayed);
  CHECK(n.row<ledger>("ledger", 1)->sum == 1);
  CHECK(n.ask("account", 1, only_the_ledger, key_of(2)).resource.version == 1);
  check_at_rest(n);
}

}  // namespace crema::entity_test
