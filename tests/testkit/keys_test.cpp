// Aggregates and rows that a key finds, rejected messages, and ids that nobody has allocated.
#include <catch2/catch.hpp>

#include <crema/testing/simulation.hpp>
#include <crema/testing/test_node.hpp>
#include "tests/testkit/depot.hpp"

namespace crema::depot::keys_test {

using namespace crema::testing;
using Catch::Contains;

TEST_CASE("keys: an aggregate has a URL and actions by its key and by its id") {
  test_node node(declare({.places_stocks = GENERATE(false, true)}), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  for (const std::string name : {"a/1", "b/2", "c/3", "7"}) node.create(goods(name, 5));
  const auto id = std::to_string(node.create(goods("d e", 5)));
  for (const std::string key : {"a%2F1", "b%2F2", "c%2F3", "7", "d%20e"}) {
    CHECK_THAT(node.request("POST", "/stocks/key/" + key + "/recount", R"({"qty": 9})").body, Contains(R"("left":9)"));
    CHECK_THAT(node.request("GET", "/stocks/key/" + key).body, Contains(R"("left":9)"));
  }
  node.crash_and_restart();
  CHECK(node.request("POST", "/stocks/" + id + "/take", R"({"sku": "d e", "qty": 2})").status == 200);
  node.create(parcel_of("d e", 3));  // the same actor takes this, by its key
  CHECK_THAT(node.request("GET", "/stocks/" + id).body, Contains(R"("left":4)"));
  CHECK_THAT(node.request("POST", "/stocks/key/7/take", R"({"sku": "d e"})").body, Contains("the key of another stock"));
  CHECK(node.request("GET", "/stocks/key/none").status == 404);
  CHECK(node.request("POST", "/stocks/key/none/recount", "{}").status == 404);
  CHECK(node.request("POST", "/stocks/999/recount", "{}").status == 404);
  CHECK(node.request("GET", "/parcels/key/1").status == 404);
  CHECK_THAT(node.request("GET", "/openapi.json").body, Contains("/stocks/key/{key}/recount") && Contains("/totals/key/{key}"));
  node.verify();
}

TEST_CASE("keys: a sender who may not see a row cannot tell whether its key exists") {
  test_node node(declare());
  node.create(goods("own", 1));
  node.create(goods("other", 1));
  const auto supplier = token({"supplier"}, {{"sku", "own"}});
  CHECK(node.request_with(supplier, "POST", "/stocks/key/own/recount", "{}").status == 200);
  for (const std::string method : {"GET", "POST", "DELETE", "OPTIONS"})
    for (const std::string end : {"", "/recount", "/events", "/trace"}) {
      const auto status_of = [&](const std::string& key) { return node.request_with(supplier, method, "/stocks/key/" + key + end).status; };
      CAPTURE(method, end);
      CHECK(status_of("other") == status_of("none"));
    }
}

TEST_CASE("keys: the rows of a view are found by their key, for any number of shards and after a rebuild") {
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  for (std::int64_t units = 1; units <= 6; ++units) node.create(parcel_of(units % 2 == 0 ? "even" : "odd", units));
  node.advance(std::chrono::seconds(1));
  auto next = declare();
  next.views.front().version = 2;
  node.restart_with(next);
  node.create(parcel_of("odd", 7));
  node.advance(std::chrono::seconds(1));
  CHECK(node.rows<total>().size() == 2);
  CHECK_THAT(node.request("GET", "/totals/key/odd").body, Contains(R"("left":16)"));
  CHECK(node.client().read<total>("even").get()->row.left == 12);
  CHECK(node.request("GET", "/totals/key/none").status == 404);
  node.verify();
}

TEST_CASE("keys: a view that cannot keep its keys unique is rejected") {
  const auto with_view = [](const auto& more) {
    system_builder s("depot");
    s.context<stock>("stock", "stock", "stocks").handles<receive>().records<received>();
    more(s.view<total>("stock", "total", "totals"));
    return std::move(s).build();
  };
  CHECK_THROWS_WITH(with_view([](auto v) { v.keyed_by(&total::sku).adds_up(&total::left); }), Contains("has keyed_by, so one shard"));
  test_node node(with_view([](view_builder<total> v) {
    v.keyed_by(&total::sku).on<received>([](rows<total>& all, const received& e, const event_meta&) { all.append(compose<total>(e)); });
  }));
  node.create(goods("a", 1));
  CHECK(node.request("GET", "/totals").status == 200);
  node.create(goods("a", 1));
  CHECK(node.request("GET", "/totals").status == 503);
}

TEST_CASE("rejected messages: the sender gets an answer, and the receiver records nothing") {
  test_node node(declare(), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  node.stop_context("stock");
  for (const std::string name : {"a", "b", "c", "d", "e", "f"}) node.create(parcel_of(name));
  node.stop_context("parcel");
  node.start_context("stock");
  node.crash_and_restart();
  node.start_context("parcel");
  for (const auto& [id, p] : node.rows<parcel>()) {
    CHECK(p.notes == 1);
    CHECK(p.problem == "Not enough of " + p.lines.front().sku + ".");
  }
  CHECK(node.events().size() == 12);
  CHECK(node.request("GET", "/stocks/key/a").status == 404);
  node.verify();

  test_node unanswered(declare({.answers_rejections = false}));
  unanswered.create(parcel_of("a"));
  CHECK(unanswered.dead_letters().size() == 1);
}

TEST_CASE("rejected messages: an answer that nothing can cause or handle is rejected") {
  system_builder s("depot");
  s.context<parcel>("parcel", "parcel", "parcels").on_rejected<take, note>([](const take&, const rejection&) { return note{}; });
  CHECK_THROWS_WITH(std::move(s).build(), Contains("no policy on its events sends that command") &&
                                              Contains("does not handle the command that on_rejected returns, 'note'"));
}

TEST_CASE("ids: a message makes no aggregate under an id that was never allocated, and does not move the counter") {
  test_node node(declare());
  node.create(goods("a", 50, 3));
  node.create(goods("a", 50, std::int64_t{1} << 60));
  REQUIRE(node.dead_letters().size() == 2);
  CHECK_THAT(node.dead_letters().front(), Contains("There is no parcel 3."));
  node.crash_and_restart();
  for (std::uint64_t id = 1; id <= 4; ++id) {
    CHECK(node.create(parcel_of("a")) == id);
    CHECK(node.row<parcel>(id).notes == 0);
  }
  node.create(goods("a", 1, 3));
  CHECK(node.row<parcel>(3).notes == 1);
}

TEST_CASE("kit: the simulation follows links to the end of a flow of six steps") {
  const auto report = simulation([] { return declare(); }).seeds(20).values("ref", {"0"}).values("sku", {R"("a")", R"("b")"}).try_run();
  INFO(to_string(report));
  CHECK(report.passed());
  const auto& last = report.commands.at("send_back");
  CHECK(5 * last.accepted >= last.sent);
  CHECK(last.rejected > 0);
}

}  // namespace crema::depot::keys_test
