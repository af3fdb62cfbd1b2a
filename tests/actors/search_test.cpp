// Searches, unique values and references, in one shard, in several, and as microservices.
#include <algorithm>
#include <map>
#include <set>

#include "actors/supervision/services.hpp"
#include "tests/actors/stepped_shards.hpp"
#include "tests/support/wholesale.hpp"

namespace crema::wholesale {

using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using request = std::shared_ptr<testing::stepped_node::pending>;
using id_list = std::vector<std::int64_t>;

struct wholesaler {
  explicit wholesaler(testing::layout in, const actors::runtime_settings& settings = {}) : system(declare(), settings, in) {
    system.run_until_idle();
  }

  /// Sends the command to a new aggregate. Aggregates without a placement go to the context's shards in turn.
  template <record Command>
  request create(std::string_view context, const Command& c) {
    const auto& declared = system[0].system().context_named(context);
    const auto shard = declared.shard_for(0, value::of(c), system.size());
    return (shard ? system[*shard] : system.shard_of(context, ++turn)).send(context, {}, c);
  }
  template <record Command>
  request send(std::string_view context, std::int64_t id, const Command& c) {
    return system.owning_shard(context, static_cast<std::uint64_t>(id)).send(context, id, c);
  }
  command_response await(const request& r) {
    system.run_until_idle();
    for (int ms = 0; ms < 6000 && !r->done(); ms += 10) system.wait(10ms, 10ms);
    REQUIRE(r->done());
    return *r->answer;
  }
  stored_row accepted(const request& r) {
    const auto response = await(r);
    INFO((response.rejected ? response.rejected->detail : ""));
    REQUIRE(!response.rejected);
    return response.resource;
  }
  rejection rejected(const request& r) {
    const auto response = await(r);
    REQUIRE(response.rejected);
    return *response.rejected;
  }
  std::int64_t id_of(const request& r) { return static_cast<std::int64_t>(accepted(r).id); }
  template <record Command>
  job run(const Command& c) {
    return *accepted(create("job", c)).row.template as<job>();
  }

  request joining(std::optional<std::string> address, std::int64_t in = 1) {
    return create("customer", compose<join>(email{std::move(address)}, region{in}));
  }
  std::int64_t add(const std::string& of, std::int64_t costs) {
    return id_of(create("product", compose<add_product>(category{of}, price{costs})));
  }
  request ordering(const id_list& products, std::int64_t at = 1, std::optional<std::string> with = {}) {
    lines all;
    for (const auto id : products) all.lines.push_back({{product_id{id}}});
    return create("order", compose<place_order>(all, rank{at}, voucher_code{std::move(with)}));
  }
  std::int64_t count_in(std::int64_t in) { return run(compose<count_region>(region{in})).total; }

  testing::stepped_shards system;
  std::uint64_t turn = 0;
};

TEST_CASE("search: finds rows by equality and range, in order and up to a limit") {
  wholesaler w(GENERATE(testing::layouts()));
  std::map<std::int64_t, std::int64_t> by_price;
  for (const auto costs : {30, 10, 50, 20, 40}) by_price[costs] = w.add("tea", costs);
  w.add("rice", 35);
  const auto dearest = [&](std::int64_t up_to, std::int64_t limit) {
    return w.run(compose<list_dearest>(category{"tea"}, price{up_to}, total{limit})).ids;
  };
  CHECK(dearest(40, 2) == id_list{by_price[40], by_price[30]});
  CHECK(dearest(25, 9) == id_list{by_price[20], by_price[10]});
  CHECK(dearest(9, 9).empty());
  CHECK(dearest(99, 0).empty());
  w.accepted(w.send("product", by_price[40], remove_product{}));
  CHECK(dearest(40, 2) == id_list{by_price[30], by_price[20]});
}

TEST_CASE("search: a stopped context cannot be searched, like a microservice that is down") {
  wholesaler w(GENERATE(testing::layouts()));
  w.accepted(w.joining("ann@a.org", 1));
  const auto switch_customers = [&](bool running) {
    for (shard_id shard = 0; shard < w.system.size(); ++shard)
      if (w.system[shard].system().context_named("customer").microservice.shards(w.system.size()).contains(shard))
        w.system[shard].node().run(operations::switch_context{"customer", running}, [](const auto&) {});
    w.system.run_until_idle();
  };
  switch_customers(false);
  CHECK(w.rejected(w.create("job", compose<count_region>(region{1}))).kind == rejection_kind::stopped);
  switch_customers(true);
  CHECK(w.count_in(1) == 1);
}

TEST_CASE("search: a price rise for a category is one transaction") {
  wholesaler w(GENERATE(testing::layouts()));
  for (int n = 0; n < 40; ++n) w.add(n % 4 == 0 ? "rice" : "tea", 100);
  std::vector<request> rises;
  rises.reserve(40);
  for (int n = 0; n < 40; ++n) rises.push_back(w.create("job", compose<raise_category>(category{"tea"}, price{1})));
  for (const auto& r : rises) CHECK(w.accepted(r).row.as<job>()->ids.size() == 30);
  w.system.wait(100ms);
  for (const auto& [id, p] : w.system.rows<product>("product")) CHECK(p.price == (p.category == "tea" ? 140 : 100));
}

TEST_CASE("search: concurrent jobs serve the oldest orders first, and each order once") {
  wholesaler w(GENERATE(testing::layouts()));
  const auto tea = w.add("tea", 1);
  std::map<std::int64_t, std::int64_t> by_rank;
  for (const auto at : {7, 3, 9, 1, 5, 8, 2, 6, 4}) by_rank[at] = w.id_of(w.ordering({tea}, at));
  std::vector<request> jobs;
  jobs.reserve(4);
  for (int n = 0; n < 4; ++n) jobs.push_back(w.create("job", compose<serve_first>(total{2})));
  std::set<id_list> served;
  for (const auto& j : jobs) served.insert(w.accepted(j).row.as<job>()->ids);
  CHECK(served ==
        std::set<id_list>{{by_rank[1], by_rank[2]}, {by_rank[3], by_rank[4]}, {by_rank[5], by_rank[6]}, {by_rank[7], by_rank[8]}});
}

TEST_CASE("search: sees the earlier steps of its own transaction") {
  wholesaler w(GENERATE(testing::layouts()));
  const id_list moved{w.id_of(w.joining({}, 1)), w.id_of(w.joining({}, 2))};
  w.accepted(w.joining({}, 3));
  CHECK(w.run(compose<move_and_count>(ids{moved}, region{3})).total == 3);
}

TEST_CASE("search: a call before the asks keeps its result, and an equal call after them sees their steps") {
  wholesaler w(GENERATE(testing::layouts()));
  const id_list moved{w.id_of(w.joining({}, 1)), w.id_of(w.joining({}, 3))};
  w.accepted(w.joining({}, recounted_region));
  const auto done = w.run(compose<move_and_count>(ids{moved}, region{recounted_region}));
  CHECK(done.ids == id_list{1, 1});
  CHECK(done.total == 3);
}

TEST_CASE("search: a product with open orders cannot be discontinued") {
  wholesaler w(GENERATE(testing::layouts()));
  const auto tea = w.add("tea", 1), rice = w.add("rice", 1);
  w.accepted(w.ordering({rice, tea}));
  CHECK(w.rejected(w.send("product", tea, discontinue{})).detail == "The product has open orders.");
  w.run(compose<serve_first>(total{1}));
  w.accepted(w.send("product", tea, discontinue{}));
}

TEST_CASE("search: a rule whose search depends on the time, and whose unique value is random, comes to an end") {
  wholesaler w(GENERATE(testing::layouts()));
  for (std::int64_t n = 0; n < 3; ++n) {
    const auto drawing = w.create("job", draw_token{});
    while (!drawing->done()) {
      REQUIRE(w.system.step());
      for (shard_id shard = 0; shard < w.system.size(); ++shard) w.system[shard].clock().advance(1ms);
    }
    CHECK(w.accepted(drawing).row.as<job>()->total == n);
  }
}

TEST_CASE("search: by the placement's field, it needs only that shard, until a row has moved away from it") {
  wholesaler w(3);
  const auto home_of = [](std::int64_t in) { return shard_of(placement_hash(in), 3); };
  std::int64_t elsewhere = 2;
  while (home_of(elsewhere) == home_of(1)) ++elsewhere;
  w.accepted(w.joining({}, 1));
  const auto mover = w.id_of(w.joining({}, elsewhere));
  const auto count = [&] {
    return w.accepted(w.system[home_of(1)].send("job", {}, compose<count_region>(region{1}))).row.as<job>()->total;
  };
  const auto asks_to_others = [&] {
    const auto& declared = w.system[0].system();
    return w.system[home_of(1)].node().shared().contexts[declared.context_named("job").index].asks_to_other_shards.at(0).load();
  };
  REQUIRE(count() == 1);
  const auto before = asks_to_others();
  CHECK(count() == 1);
  CHECK(asks_to_others() == before);

  w.accepted(w.send("customer", mover, compose<change_customer>(email{}, region{1})));
  CHECK(count() == 2);
  for (int restarts = 0; restarts < 2; ++restarts) {
    w.system.crash();
    w.system.wait(2s);
    CHECK(count() == 2);
    CHECK(count() == 2);
  }
}

TEST_CASE("search: over more rows than the limit, it is rejected and points to tell_all") {
  wholesaler w(GENERATE(shard_id{1}, shard_id{2}));
  for (std::size_t n = 1; n <= search_rows_max; ++n) {
    w.create("product", compose<add_product>(category{"tea"}, price{n <= 1000 ? 1 : 2}));
    w.joining({}, 1);
    if (n % 100 == 0) w.system.run_until_idle();
  }
  const auto is_too_large = [&](const auto& command) {
    const auto why = w.rejected(w.create("job", command));
    return why.kind == rejection_kind::conflict && why.detail.find("tell_all") != std::string::npos;
  };
  const auto cheap = compose<list_dearest>(category{"tea"}, price{1}, total{1'000'000});
  CHECK(w.run(cheap).ids.size() == 1000);
  CHECK(w.count_in(1) == 10'000);
  w.add("tea", 1);
  w.accepted(w.joining({}, 1));
  CHECK(is_too_large(cheap));
  CHECK(is_too_large(compose<count_region>(region{1})));
  CHECK(w.run(compose<list_dearest>(category{"tea"}, price{2}, total{3})).ids.size() == 3);
}

TEST_CASE("unique: of 100 clients that race for one address, exactly one gets it") {
  wholesaler w(GENERATE(testing::layouts()));
  std::vector<request> racers;
  racers.reserve(100);
  for (int n = 0; n < 100; ++n) racers.push_back(w.joining(n % 2 == 0 ? "straße@a.org" : "STRASSE@A.ORG", n));
  int winners = 0;
  for (const auto& r : racers) {
    const auto why = w.await(r).rejected;
    winners += why ? 0 : 1;
    if (!why) continue;
    CHECK(why->detail == "Another customer has the same 'email'.");
    CHECK(why->kind == rejection_kind::conflict);
    CHECK(why->field == "email");
  }
  CHECK(winners == 1);
  CHECK(w.system.rows<customer>("customer").size() == 1);
}

TEST_CASE("unique: a value can change, and null or an archived aggregate is no duplicate") {
  wholesaler w(GENERATE(testing::layouts()));
  const auto change = [&](std::int64_t id, const char* to) {
    return w.send("customer", id, compose<change_customer>(email{to}, region{1}));
  };
  const auto ann = w.id_of(w.joining("ann@a.org", 1)), bo = w.id_of(w.joining({}, 2));
  w.accepted(w.joining({}, 3));
  CHECK(w.rejected(change(bo, "Ann@a.org")).field == "email");
  w.accepted(change(ann, "ANN@a.org"));
  w.accepted(change(ann, "new@a.org"));
  w.accepted(change(bo, "ann@a.org"));
  w.system.crash();
  w.system.wait(2s);
  CHECK(w.rejected(w.joining("new@a.org", 4)).field == "email");
  w.accepted(w.send("customer", ann, leave{}));
  w.accepted(w.joining("new@a.org", 4));
}

TEST_CASE("constraints: parallel asks of one transaction cannot violate them together") {
  wholesaler w(GENERATE(testing::layouts()));
  for (std::int64_t in = 1; in <= 4; ++in) {
    const id_list both{w.id_of(w.joining({}, 1)), w.id_of(w.joining({}, in))};
    CHECK(w.rejected(w.create("job", compose<share_email>(ids{both}, email{"ann@a.org"}))).field == "email");
    const auto placed = w.id_of(w.ordering({}));
    const auto why = w.rejected(w.create("job", compose<order_and_remove>(order_id{placed}, product_id{w.add("tea", in)})));
    CHECK_THAT(why.detail, Contains("productId"));
  }
  w.system.wait(1s);
  w.system.verify();
}

TEST_CASE("references: a missing aggregate is invalid, and a referenced one cannot be archived") {
  wholesaler w(GENERATE(testing::layouts()));
  const auto tea = w.add("tea", 1);
  for (const auto missing : {std::int64_t{0}, std::int64_t{-1}, tea + 100}) {
    const auto why = w.rejected(w.ordering({tea, missing}));
    CHECK(why.kind == rejection_kind::invalid);
    CHECK(why.field == "lines[1].productId");
  }
  CHECK(w.rejected(w.ordering({tea}, 1, "SPRING")).field == "voucherCode");
  const auto spring = w.id_of(w.create("voucher", compose<issue_voucher>(code{"SPRING"})));
  const auto placed = w.id_of(w.ordering({tea, tea}, 1, "SPRING"));

  const auto why = w.rejected(w.send("product", tea, remove_product{}));
  CHECK(why.kind == rejection_kind::conflict);
  CHECK_THAT(why.detail, Contains("'lines.productId'") && Contains("orders"));
  CHECK_THAT(w.rejected(w.send("voucher", spring, void_voucher{})).detail, Contains("'voucherCode'"));
  w.accepted(w.send("order", placed, drop_order{}));
  w.accepted(w.send("product", tea, remove_product{}));
  w.accepted(w.send("voucher", spring, void_voucher{}));
  CHECK(w.rejected(w.ordering({tea})).kind == rejection_kind::invalid);
  CHECK(w.rejected(w.ordering({}, 1, "SPRING")).kind == rejection_kind::invalid);
}

TEST_CASE("references: a participant may refer to the new aggregate that asks it, if that is then created") {
  wholesaler w(GENERATE(testing::layouts()));
  w.accepted(w.ordering({}, 1));
  CHECK_THAT(w.rejected(w.ordering({}, -1)).detail, Contains("'orderId'"));
  w.system.wait(1s);
  CHECK(w.system.rows<invoice>("invoice").size() == 1);
}

TEST_CASE("references: no order ever refers to a removed product, however the two race") {
  wholesaler w(GENERATE(testing::layouts()));
  int removed = 0, ordered = 0;
  for (int head_start = -40; head_start <= 40; ++head_start) {
    const auto tea = w.add("tea", 1);
    request removing = head_start < 0 ? w.send("product", tea, remove_product{}) : nullptr;
    std::vector<request> orders{head_start < 0 ? nullptr : w.ordering({tea})};
    for (int n = 0; n < std::abs(head_start); ++n) w.system.step();
    (removing ? orders.front() : removing) = removing ? w.ordering({tea}) : w.send("product", tea, remove_product{});
    for (int n = 0; n < 3; ++n) orders.push_back(w.ordering({tea}));

    const auto kept = w.await(removing).rejected;
    CHECK(kept.value_or(rejection{}).kind == rejection_kind::conflict);
    for (const auto& o : orders) {
      const auto why = w.await(o).rejected;
      CHECK(why.has_value() != kept.has_value());
      if (why) CHECK(why->kind == rejection_kind::invalid);
    }
    ++(kept ? ordered : removed);
  }
  CHECK(removed > 0);
  CHECK(ordered > 0);
}

}  // namespace crema::wholesale
