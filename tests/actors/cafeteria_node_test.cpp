// The cafeteria on a whole node in virtual time: transactions, sagas and stopped contexts.
#include "behaviors/cafeteria/cafeteria.hpp"

#include "actors/supervision/services.hpp"
#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "behaviors/cafeteria/sale.hpp"
#include "storage/filtered/filtered_store.hpp"
#include "storage/store.hpp"
#include "storage/tables/timeline.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/support/observed_store.hpp"

namespace crema::cafeteria_node_test {

using namespace crema::cafeteria;
using crema::testing::stepped_node;
using std::chrono::milliseconds;

namespace {

constexpr std::uint16_t mypages = 0, sale_pages = 2;

place_order coffee(std::int64_t amt = 1000) { return {"01012345679", "coffee", 2, amt}; }

actors::runtime_settings slowed(milliseconds payment, milliseconds time_limit) {
  actors::runtime_settings s;
  s.contexts["payment"].slow_min = s.contexts["payment"].slow_max = payment;
  s.contexts["payment"].bulkhead.call_timeout = time_limit;
  return s;
}

}  // namespace

TEST_CASE("node: given a Bloom filter, when a new customer orders, then the index is not searched") {
  int looks = 0;
  const auto count_looks = [&](testing::read_kind kind, storage::table t) {
    if (kind != testing::read_kind::count && t == storage::table::index) ++looks;
  };
  const auto counted = std::make_shared<testing::observed_store>(storage::make_memory_store(), count_looks);
  stepped_node n(crema::cafeteria::cafeteria(), {}, storage::make_filtered_store(counted, 65536, storage::filter_loading::at_opening));
  n.run_until_idle();
  looks = 0;
  for (int i = 0; i < 20; ++i) REQUIRE_FALSE(n.ask("order", {}, place_order{"0101234567" + std::to_string(i), "coffee", 1, 1000}).rejected);
  CHECK(n.rows_in(storage::table::views) == 2 * 20);
  CHECK(looks == 0);
  n.crash();  // clears the cached customers
  n.run_until_idle();
  looks = 0;
  REQUIRE_FALSE(n.ask("order", {}, place_order{"01012345670", "coffee", 1, 1000}).rejected);
  CHECK(n.row<sale>("sale", 1)->sum_amt == 2000);
  CHECK(looks > 0);
}

TEST_CASE("node: given a placed order, then no response is sent before the commit") {
  stepped_node n(crema::cafeteria::cafeteria());
  n.run_until_idle();
  const auto p = n.send("order", {}, coffee());
  n.run_actors();
  CHECK_FALSE(p->done());
  CHECK_FALSE(n.row<order>("order", 1));
  n.commit();
  CHECK(p->done());
  CHECK(n.row<order>("order", 1).has_value());
}

TEST_CASE("node: given an order that was not committed, when the node crashes, then nothing of it is left and the id is used again") {
  stepped_node n(crema::cafeteria::cafeteria());
  n.run_until_idle();
  (void)n.send("order", {}, coffee());
  n.run_actors();
  n.crash();
  n.run_until_idle();
  CHECK(n.event_names().empty());
  CHECK(n.ask("order", {}, coffee()).resource.id == 1);
}

TEST_CASE(
    "node: given a stopped drink, when orders are placed and one is canceled, then all complete after it starts, even across a crash") {
  for (const bool crashed : {false, true}) {
    stepped_node n(crema::cafeteria::cafeteria());
    n.run_until_idle();
    n.switch_context("drink", false);
    for (int i = 0; i < 3; ++i) CHECK_FALSE(n.ask("order", {}, coffee()).rejected);
    CHECK_FALSE(n.ask("order", 2, cancel_order{}).rejected);
    CHECK_FALSE(n.row<drink>("drink", 1));
    CHECK(n.rows_in(storage::table::outbox) > 0);
    if (crashed) n.crash();
    n.switch_context("drink", true);
    n.run_until_idle();
    CHECK(n.row<drink>("drink", 1)->status == drink_status::payment_approved);
    CHECK(n.row<drink>("drink", 2)->status == drink_status::drink_canceled);
    CHECK(n.row<payment>("payment", 2)->status == payment_status::payment_canceled);
    CHECK(n.row<sale>("sale", 1)->sum_amt == 2000);
    CHECK(n.rows_in(storage::table::outbox) == 0);
  }
}

TEST_CASE("node: given a slow payment, when it answers within its time, then the order stands, else 504 and nothing is kept") {
  SECTION("in time") {
    stepped_node n(crema::cafeteria::cafeteria(), slowed(milliseconds(600), milliseconds(610)));
    n.run_until_idle();
    const auto p = n.send("order", {}, coffee());
    n.advance(milliseconds(605));
    REQUIRE(p->done());
    CHECK_FALSE(p->answer->rejected);
  }
  SECTION("too late") {
    stepped_node n(crema::cafeteria::cafeteria(), slowed(milliseconds(700), milliseconds(610)));
    n.run_until_idle();
    const auto p = n.send("order", {}, coffee());
    n.advance(milliseconds(620));
    REQUIRE(p->done());
    REQUIRE(p->answer->rejected);
    CHECK(p->answer->rejected->kind == rejection_kind::timed_out);
    n.advance(milliseconds(2000));
    CHECK(n.event_names().empty());
    CHECK(n.rows_in(storage::table::outbox) == 0);
  }
}

TEST_CASE("node: given a sale that replies after its caller timed out, then nothing is recorded") {
  // The sale is slow, and the payment's timeout for the sale is longer than the order's timeout for the payment. So the sale gets its turn
  // after the order has timed out.
  actors::runtime_settings s;
  s.contexts["sale"].slow_min = s.contexts["sale"].slow_max = milliseconds(100);
  s.contexts["payment"].bulkhead.call_timeout = milliseconds(50);
  stepped_node n(crema::cafeteria::cafeteria(), s);
  n.run_until_idle();
  const auto p = n.send("order", {}, coffee());
  n.advance(milliseconds(1000));
  REQUIRE(p->done());
  CHECK(p->answer->rejected->kind == rejection_kind::timed_out);
  CHECK_FALSE(n.row<order>("order", 1));
  CHECK_FALSE(n.row<payment>("payment", 1));
  CHECK_FALSE(n.row<sale>("sale", 1));
  CHECK_FALSE(n.row<drink>("drink", 1));
  CHECK_FALSE(n.view_row<sale_page>(sale_pages, 1));
  CHECK(n.event_names().empty());
  CHECK(n.sink->delivered.empty());
  CHECK(n.rows_in(storage::table::outbox) == 0);
}

TEST_CASE("node: given an idempotency key, when the request comes again, also after a crash, then the first response is returned") {
  stepped_node n(crema::cafeteria::cafeteria());
  n.run_until_idle();
  idempotency_key key;
  key.key.fill(7);
  key.fingerprint = 42;
  const auto first = n.ask("order", {}, coffee(), key);
  const auto again = n.ask("order", {}, coffee(), key);
  CHECK(again.resource.id == first.resource.id);
  CHECK(again.replayed);
  n.crash();
  n.run_until_idle();
  CHECK(n.ask("order", {}, coffee(), key).resource.id == first.resource.id);
  auto other = key;
  other.fingerprint = 43;
  CHECK(n.ask("order", {}, coffee(), other).rejected->kind == rejection_kind::invalid);
  CHECK_FALSE(n.row<order>("order", 2));
}

TEST_CASE("node: given two requests with one key at the same time, then there is one order and two equal answers") {
  stepped_node n(crema::cafeteria::cafeteria());
  n.run_until_idle();
  idempotency_key key;
  key.key.fill(7);
  const auto a = n.send("order", {}, coffee(), key);
  const auto b = n.send("order", {}, coffee(), key);
  n.run_until_idle();
  REQUIRE(a->done());
  REQUIRE(b->done());
  CHECK(a->answer->resource.id == b->answer->resource.id);
  CHECK_FALSE(a->answer->replayed);
  CHECK(b->answer->replayed);
  CHECK_FALSE(n.row<order>("order", 2));
}

TEST_CASE("node: given more aggregates than may be active, when orders come, then the oldest are passivated and nothing is lost") {
  actors::runtime_settings s;
  s.active_max = 128;  // more than twice the partitions: each keeps its latest one
  stepped_node n(crema::cafeteria::cafeteria(), s);
  n.run_until_idle();
  for (int i = 0; i < 200; ++i) CHECK_FALSE(n.ask("order", {}, coffee(1)).rejected);
  CHECK(n.shared().active <= 192);
  n.advance(milliseconds(1000));
  CHECK(n.shared().active <= 128);
  CHECK(n.row<sale>("sale", 1)->sum_amt == 200);
}

TEST_CASE("node: given a waiting notification, when a new timeline begins, then it keeps its id, and a later one names the new timeline") {
  const std::shared_ptr<storage::store> disk = storage::make_memory_store();
  stepped_node n(crema::cafeteria::cafeteria(), {}, disk);
  n.sink->failures_left = 1;
  n.run_until_idle();
  (void)n.ask("order", {}, coffee());
  REQUIRE(n.sink->tries.size() == 1);
  const auto id = n.sink->tries.begin()->first;
  n.stop();
  {
    const auto tx = disk->write();
    storage::begin_timeline(*tx, 0xfeed);
    tx->commit();
  }
  n.start();
  n.advance(milliseconds(3000));
  (void)n.ask("order", {}, coffee());
  REQUIRE(n.sink->delivered.size() == 2);
  CHECK(n.sink->delivered[0].id == id);
  CHECK(n.sink->delivered[1].id.starts_with("cafeteria-000000000000feed-"));
}

TEST_CASE("node: given a stopped customercenter, when orders come, then views and notifications are complete after its start") {
  stepped_node n(crema::cafeteria::cafeteria());
  n.run_until_idle();
  n.switch_context("customercenter", false);
  for (int i = 0; i < 3; ++i) (void)n.ask("order", {}, coffee());
  CHECK_FALSE(n.view_row<mypage>(mypages, 1));
  CHECK(n.sink->delivered.empty());
  n.switch_context("customercenter", true);
  n.run_until_idle();
  for (std::uint64_t id = 1; id <= 3; ++id) CHECK(n.view_row<mypage>(mypages, id).has_value());
  CHECK(n.view_row<sale_page>(sale_pages, 3)->sum_amt == 3000);
  CHECK(n.sink->delivered.size() == 3);
}

}  // namespace crema::cafeteria_node_test
