// Asks, invariants and views whose parts live in different shards.
#include <catch2/catch.hpp>

#include "storage/tables/global_view.hpp"
#include "tests/actors/health.hpp"
#include "tests/actors/stepped_shards.hpp"
#include "tests/support/warehouse.hpp"

namespace crema::warehouse::cross_shard_test {

using namespace std::chrono_literals;
using Catch::Contains;
using nlohmann::json;

namespace {

line from_site(std::int64_t number, std::int64_t qty = 1) { return line{{site{number}, product{"p", qty}}}; }

// Site n is in shard n mod 3. Orders are placed at site 3.
struct three_sites : testing::stepped_shards {
  three_sites() : stepped_shards(declare(), {}, 3) {}

  auto place_order(std::vector<line> lines, std::string buyer = "Ann") {
    return (*this)[0].send("order", {}, compose<place>(site{3}, basket{std::move(buyer), std::move(lines)}));
  }
  void cut_off(shard_id shard) {
    intercepts = [shard](const testing::shard_message& b) { return b.from() != b.to() && (b.from() == shard || b.to() == shard); };
  }
  std::int64_t units_taken() {
    std::int64_t sum = 0;
    for (const auto& [id, s] : rows<stock>("stock")) sum += initial_stock - s.left;
    return sum;
  }
  report reported() { return (*this)[0].view_row<report>(0, 1).value_or(report{}); }

  void check_whole_or_nothing() {
    std::int64_t ordered = 0;
    const auto orders = rows<order>("order");
    for (const auto& [id, o] : orders) ordered += units_of(o);
    CHECK(units_taken() == ordered);
    CHECK(reported().units == ordered);
    CHECK(reported().orders == std::ssize(orders));
    for (shard_id shard = 0; shard < size(); ++shard)
      CHECK((*this)[shard].node().show(operations::show_invariants{})["status"] == "satisfied");
    check_at_rest();
  }
};

}  // namespace

TEST_CASE("across shards: each shard has a bulkhead of its own, so three accept three times as many slow calls as one") {
  const auto shards = GENERATE(shard_id{1}, shard_id{3});
  actors::runtime_settings settings;
  auto& stocks = settings.contexts["stock"];
  stocks.slow_min = stocks.slow_max = 500ms;
  stocks.bulkhead.concurrent_max = 2;
  stocks.bulkhead.queued_max = 0;
  testing::stepped_shards all(declare(), settings, shards);
  std::vector<std::shared_ptr<testing::stepped_node::pending>> orders;
  for (std::int64_t number = 1; number <= 9; ++number)
    orders.push_back(
        all[static_cast<shard_id>(number % shards)].send("order", {}, compose<place>(site{number}, basket{"Ann", {from_site(number)}})));
  all.wait(1s);
  CHECK(std::ranges::count_if(orders, [](const auto& o) { return o->ok(); }) == 2 * shards);
  all.check_at_rest();
}

TEST_CASE("across shards: an order takes stock in three shards, and its trace and a metric say so") {
  three_sites w;
  const auto answer = w.place_order({from_site(1), from_site(2, 2), from_site(3, 4)});
  w.run_until_idle();
  REQUIRE(answer->ok());
  CHECK(w.units_taken() == 7);
  w.wait(1s);
  w.check_whole_or_nothing();

  const auto tree = reports::write(w[0].node().read(operations::trace_causes{0, answer->answer->resource.id})->write());
  std::multiset<int> shards;
  for (const auto& step : tree["steps"][0]["steps"])
    if (step["cause"] == "ask") shards.insert(step["shard"].get<int>());
  CHECK(shards == std::multiset{0, 1, 2});
  CHECK_THAT(w[0].node().metrics(), Contains(R"(crema_cross_shard_asks_total{caller="order",participant="stock"} 2)"));
}

TEST_CASE("across shards: given one participant rejects, then the others record nothing") {
  three_sites w;
  const auto answer = w.place_order({from_site(1), from_site(2, initial_stock + 1), from_site(3)});
  w.wait(1s);
  REQUIRE(answer->done());
  CHECK(answer->answer->rejected->detail == "Not enough of p.");
  CHECK(w.rows<order>("order").empty());
  w.check_whole_or_nothing();
}

TEST_CASE("across shards: given a silent shard, then its asks are rejected at once, and other orders and the view go on") {
  three_sites w;
  w.cut_off(1);
  const auto first = w.place_order({from_site(1), from_site(2)});
  w.wait(2s, 10ms);
  CHECK(first->answer->rejected->kind == rejection_kind::overloaded);

  const auto second = w.place_order({from_site(1)}), other = w.place_order({from_site(2, 5)});
  w.run_until_idle();
  CHECK_THAT(second->answer->rejected->detail, Contains("Shard 1 does not answer"));
  CHECK(other->ok());
  CHECK(w.reported().largest == 5);
  const auto health = testing::health_of(w[0]);
  CHECK(health["asks"]["openCircuits"] == json{1});
  CHECK(health["backgroundJobs"]["details"]["views/reports"]["lastError"] == "Shard 1 does not answer.");

  w.intercepts = {};
  w.wait(1s);
  const auto third = w.place_order({from_site(1)});
  w.wait(1s);
  CHECK(third->ok());
  w.check_whole_or_nothing();
}

TEST_CASE("across shards: an invariant whose amounts are still in another shard is pending, however long that takes") {
  three_sites w;
  w.wait(1s);
  const auto answer = w.place_order({from_site(1, 9)});
  w.run_until_idle();
  REQUIRE(answer->ok());
  w.cut_off(1);
  w.wait(2 * w.settings().invariants_pending, 1s);
  for (const shard_id shard : {0U, 1U}) CHECK(w[shard].node().show(operations::show_invariants{})["status"] == "pending");
  w.intercepts = {};
  w.wait(1s);
  CHECK(w[0].node().show(operations::show_invariants{})["invariants"][0]["right"]["sum"] == 9);
  w.check_whole_or_nothing();
}

TEST_CASE("across shards: a transaction is recorded whole or not at all after a crash, or in a backup, at any of its steps") {
  const auto restored_shards = GENERATE(0U, 1U, 2U, 3U);  // 0: a crash
  bool has_ended = false;
  for (int steps = 0; !has_ended; steps += 2) {
    CAPTURE(restored_shards, steps);
    three_sites w;
    const auto answer = w.place_order({from_site(1), from_site(2, 2), from_site(3, 4)});
    for (int i = 0; i < steps && !has_ended; ++i) has_ended = !w.step();
    const bool was_granted = answer->ok();
    restored_shards == 0 ? w.crash() : void(w.restore(restored_shards));
    w.wait(1s);
    if (was_granted) CHECK(w.units_taken() == 7);
    w.check_whole_or_nothing();
  }
}

TEST_CASE("across shards: a promise to record nothing before a sequence holds after a crash, and takes a commit only beyond its limit") {
  three_sites w;
  REQUIRE(w[0].ask("order", {}, compose<place>(site{3}, basket{"Ann", {from_site(3)}})).resource.id == 3);
  w.wait(1s);
  const auto end = w[0].node().next_offset();
  const auto wanted = end + actors::journal_gap::uncommitted_max + GENERATE(0U, 1U);
  std::optional<actors::journal_gap> promised;
  w[0].node().advance_to(wanted, [&](actors::journal_gap gap) { promised = gap; });
  CHECK(promised.has_value() == (wanted == end + actors::journal_gap::uncommitted_max));
  while (!promised) REQUIRE(w.step());
  CHECK(promised->first == w[0].node().next_offset());

  w.crash();
  w.wait(1s);
  (void)w.place_order({from_site(3)});
  w.run_until_idle();
  CHECK(w[0].node().events({.from = end}).events.at(0).offset >= wanted);
}

TEST_CASE("across shards: a view whose context is stopped says that it is behind") {
  three_sites w;
  w[0].switch_context("order", false);
  (void)w[1].send("order", {}, compose<place>(site{1}, basket{"Ann", {from_site(3)}}));
  w.wait(61s, 1s);
  CHECK_THAT(overdue_jobs(w[0]), Contains("views/reports: The context 'order' is stopped."));
}

TEST_CASE("across shards: a view keeps nothing of a record but the events that it projects, and their order") {
  auto system = declare();
  std::erase_if(system.views[0].projections, [](const auto& p) { return p.event == &type_of<taken>(); });
  storage::journal_record whole;
  whole.subject = {1, 7, "secret key"};
  whole.principal = principal(principal_kind::user, "secret user", {});
  whole.events = {value::of(compose<taken>(site{1}, product{"secret", 1}, order_id{1}, left{1}))};
  whole.messages.emplace_back().payload = value::of(compose<take>(site{1}, product{"secret", 1}, order_id{1}));
  whole.messages.back().first_id = {5, 1};
  whole.arrived_from = 2;
  const auto reduced = storage::reduced_for(system.views[0], whole);
  CHECK(storage::encode_body(*reduced, system.catalog()).find("secret") == std::string::npos);
  CHECK(reduced->causes == std::vector<storage::record_ref>{{2, 5}});
}

TEST_CASE("across shards: an erasure reaches a view without a placement") {
  three_sites w;
  (void)w[1].send("order", {}, compose<place>(site{1}, basket{"Ann", {from_site(2, 3)}}));
  w.wait(1s);
  REQUIRE(w.reported().best_buyer == "Ann");
  w.restore(3, {}, {"order/1"});
  w.wait(1s);
  CHECK(w.reported().best_buyer != "Ann");
  w.check_whole_or_nothing();
}

}  // namespace crema::warehouse::cross_shard_test
