#include <crema/testing/test_node.hpp>

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <crema/system_builder.hpp>
#include <crema/testing/given_when_then.hpp>
#include "storage/backup/data_copy.hpp"
#include "storage/backup/directory_store.hpp"
#include "storage/node_store.hpp"
#include "testkit/disk/temporary_directory.hpp"
#include "tests/actors/stepped_node.hpp"
#include "tests/testkit/box_office.hpp"

namespace crema::box_office::test_node_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using Catch::Contains;

namespace {

const place one_seat{booking{{{7, {100, "EUR"}}}, "Ann"}};

// The same names, and a field of another type.
struct text_total {
  std::string total;
  static field_list fields() { return {field<&text_total::total>("total")}; }
};
struct text_charged : event<"Charged", text_total> {};
struct text_payment : state<"payment", text_total> {};

system_declaration retyped() {
  system_builder s("boxoffice");
  s.context<text_payment>("payment", "payment", "payments").records<text_charged>();
  return std::move(s).build();
}

}  // namespace

TEST_CASE("OpenAPI: given a row with the name of a built-in schema, then the document has both") {
  system_builder s("book");
  s.context<text_payment>("page", "page", "pages").records<text_charged>();
  auto schemas = nlohmann::json::parse(test_node(std::move(s).build()).request("GET", "/openapi.json").body)["components"]["schemas"];
  CHECK(schemas["page"]["properties"].contains("totalElements"));
  CHECK(schemas["pageRow"]["properties"].contains("total"));
  CHECK_THAT(schemas["pagesPage"].dump(), Contains("schemas/pageRow"));
}

TEST_CASE("kit: given a backup, then a node continues from its last record, and leaves it unchanged") {
  const tests::temporary_directory directory;
  const auto backup = (directory.path / "backup").string();
  stepped_node original(declare(), {.partitions = 3, .system = defaults_of(declare())},
                        storage::open_node_store(directory.path / "data", {}));
  original.pass_time(1000h);
  original.run_until_idle();
  REQUIRE_FALSE(original.ask("order", {}, one_seat).rejected);
  original.disk()->copy_to(directory.path / "copy" / "shard-0", {});
  std::filesystem::create_directory(backup);
  storage::directory_store objects(backup, 0);
  storage::store_copies(directory.path / "copy", objects, {}, 1, 1, {}, {});
  for (int turn = 0; turn < 2; ++turn) {
    test_node node(declare(), {.backup = backup});
    CHECK(node.now() == original.clock().wall());
    CHECK(node.rows<payment>().size() == 1);
    node.advance(1000h);
    CHECK(node.row<order>(1).status == order_status::expired);
    CHECK(node.create(one_seat) == 2);
  }
  CHECK_THROWS_WITH(test_node(declare(), {.backup = backup + "-missing"}), Contains("cannot be opened"));
}

TEST_CASE("kit: given a node, when a command is sent, then rows, views, finders, events and notifications show it") {
  test_node node(declare());
  const auto first = node.create(one_seat), second = node.create(one_seat);
  node.send(second, confirm{});
  CHECK(node.row<order>(first).seats.at(0).number == 7);
  CHECK(node.rows<payment>().size() == 2);
  CHECK(node.row<takings>(1).total == 200);
  CHECK(node.find<order>("findByStatus", {"Confirmed"}).begin()->first == second);
  CHECK(node.find<takings>("sumByTill", {0}).at(1).total == 200);
  CHECK(node.events().size() == 5);
  CHECK(node.events<confirmed>().at(0).id == second);
  CHECK(node.notifications().size() == 2);
  CHECK(node.notifications().at(0).about == "order");
  node.verify();
}

TEST_CASE("kit: given a node, when a test asks for something missing, then the failure lists what exists") {
  test_node node(declare());
  CHECK_THROWS_WITH(node.send(5, confirm{}), Contains("confirm {} to id 5 was rejected as not found"));
  CHECK(node.try_send(5, confirm{}).why().kind == rejection_kind::not_found);
  CHECK_THROWS_WITH(node.row<order>(5), Contains("there is no order 5"));
  CHECK_THROWS_WITH(node.rows<placed>(), Contains("orders (order), payments (payment), takings (takings)"));
  CHECK_THROWS_WITH(node.find<takings>("findByBuyer", {"Ann"}), Contains("it has findByTill, sumByTill"));
  CHECK_THROWS_WITH(test_node(declare(), {.settings = {{"bag", true}}}), Contains("no setting 'bag'; it has bug"));
  CHECK_THROWS_WITH(test_node(declare(), {.settings = {{"bug", std::int64_t{10}}}}), Contains("must be from 0 to 9"));
  CHECK_NOTHROW(test_node(declare(), {.settings = {{"bug", std::int64_t{9}}}}));
}

TEST_CASE("kit: given a node, when it gets HTTP requests, then it answers as a server does") {
  test_node node(declare());
  const auto made = node.request("POST", "/orders", R"({"buyer":"Ann","seats":[{"number":7,"price":{"amount":5,"currency":"EUR"}}]})");
  CHECK(made.status == 201);
  CHECK_THAT(node.request("GET", "/orders/1").body, Contains(R"("status":"Held")"));
  CHECK(node.request("POST", "/orders", R"({"buyer":"Ann","seats":[]})").status == 422);
}

TEST_CASE("kit: given a node with shards, when a barrier is requested, then it answers in virtual time") {
  test_node node(declare(), {.shards = 3});
  node.create(one_seat);
  CHECK(node.request("GET", "/actuator/barrier").body == R"({"status":"complete"})");
}

TEST_CASE("kit: given a timer, when the node crashes and time passes, then it goes off at its millisecond") {
  test_node node(declare());
  const auto began = node.now();
  const auto id = node.create(one_seat);
  node.advance(24h);
  node.crash_and_restart();
  node.advance(hold_time - 24h - 1ms);
  CHECK(node.row<order>(id).status == order_status::held);
  node.advance(24h);
  CHECK(std::chrono::milliseconds(node.events<expired>().at(0).at.ms - began.ms) == hold_time);
  CHECK(node.rows<payment>().empty());
  node.verify();
}

TEST_CASE("kit: given a stopped context, then a command that needs it is rejected until it is started") {
  test_node node(declare());
  node.stop_context("payment");
  CHECK(node.try_create(one_seat).why().kind == rejection_kind::stopped);
  node.start_context("payment");
  CHECK(node.try_create(one_seat).ok());
  CHECK_THROWS_AS(node.stop_context("kitchen"), failure);
}

TEST_CASE("kit: given an invariant that is violated, then verify() fails") {
  test_node node(declare(bug::no_refund));
  node.create(one_seat);
  node.advance(hold_time);
  CHECK_THROWS_WITH(node.verify(), Contains("the invariant 'payments' is violated: order/1 has 0 ordered and 100 paid"));
}

TEST_CASE("kit: given data, when the node restarts with a new view, then the view has the history") {
  test_node node(declare(bug::none, false));
  node.create(one_seat);
  node.advance(1h);
  const auto before = node.now();
  node.restart_with(declare());
  CHECK(node.now() >= before);
  CHECK(node.row<takings>(1).total == 100);
  CHECK(node.notifications().size() == 1);
  node.verify();
}

TEST_CASE("kit: given data, when the next version cannot read them, then the restart fails and the former version runs") {
  test_node node(declare());
  const auto id = node.create(one_seat);
  CHECK_THROWS_WITH(node.restart_with(retyped()), Contains("the node does not start: "));
  node.send(id, confirm{});
}

}  // namespace crema::box_office::test_node_test
