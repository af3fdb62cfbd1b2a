// The calls of a program to its node, in virtual time. examples/scanner/tests has those of a real process.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <crema/testing/test_node.hpp>
#include "core/declaration/microservices.hpp"
#include "tests/actors/club.hpp"
#include "tests/testkit/depot.hpp"

namespace crema::depot::system_client_test {

using namespace crema::testing;
using namespace std::chrono_literals;
using Catch::Contains;

static system_declaration declare_split(bool is_split) {
  auto system = declare();
  if (is_split) split_into_microservices(system, {});
  return system;
}

TEST_CASE("client: commands and reads give the state, by id and by key") {
  test_node node(declare_split(GENERATE(false, true)), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const auto client = node.client();
  const auto made = *client.send<stock>(goods("a", 5)).get();
  CHECK((made.row.left == 5 && made.version == 1 && !made.is_replayed));
  CHECK(client.send<stock>(compose<take>(sku{"a"}, qty{1})).get()->row.left == 4);
  CHECK(client.send<stock>("a", compose<recount>(qty{7})).get()->id == made.id);
  CHECK(client.send<stock>(made.id, compose<recount>(qty{8}), {.expected_version = 3}).get()->version == 4);
  CHECK(client.send<stock>(made.id, recount{}, {.expected_version = 3}).get().why().kind == rejection_kind::stale);
  CHECK(client.read<stock>(made.id).get()->row.left == 8);
  CHECK(client.find<stock>("findByLeft", {8}).get()->at(0).id == made.id);
  std::int64_t left = 0;
  client.read<stock>("a", {}, [&](const result<versioned_row<stock>>& found) { left = found->row.left; });
  CHECK(left == 8);
  for (const auto& nowhere : {row_address(0), row_address(-1), row_address(99), row_address("b"), row_address("")}) {
    CHECK(client.read<stock>(nowhere).get().why().kind == rejection_kind::not_found);
    CHECK(client.send<stock>(nowhere, recount{}).get().why().kind == rejection_kind::not_found);
  }
}

TEST_CASE("client: a row that may be stale says so after its conversion to the caller's type") {
  struct stale_port : crema::detail::client_port {
    void submit(crema::detail::client_request, result_handler done) override {
      done(rows{{.row = value::of(stock{}), .may_be_stale = true}});
    }
    subscription_handle subscribe(std::string, std::vector<const record_type*>, event_receiver) override { return nullptr; }
    subscription_handle watch(crema::detail::client_request, result_handler) override { return nullptr; }
  };
  const system_client client(std::make_shared<stale_port>());
  CHECK(client.read<stock>(1).get()->may_be_stale);
  CHECK(client.find<stock>("findByLeft", {0}).get()->at(0).may_be_stale);
}

TEST_CASE("client: a response names the children that its command creates, in C++ and over HTTP") {
  auto system = club::declaration({.more = [](system_builder& s, context_builder<club::visit>& visits) {
    visits.handles<club::walk_in>().on_create<club::walk_in>();
    s.whenever<club::joined>().tell<club::begin_visit>(id_as<club::member_id>);
  }});
  if (GENERATE(false, true)) split_into_microservices(system, {});
  test_node node(std::move(system), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const auto ann = *node.client().send<club::member>(club::join{"Ann", 1}).get();
  CHECK(std::cmp_equal(node.client().read<club::visit>(ann.children.at(0).id).get()->row.member_id, ann.id));

  const std::string link(node.request("POST", "/members", R"({"name": "Bob", "amount": 1})").header("Link").value());
  REQUIRE_THAT(link, Catch::EndsWith(R"(>; rel="related")"));
  const auto path = link.substr(0, link.find('>')).substr(link.find("/visits/"));
  CHECK_THAT(node.request("GET", path).body, Contains(R"("member":{"href")"));
  const auto alone = node.request("POST", "/visits", R"({"name": "Cy"})");
  CHECK(alone.status == 201);
  CHECK_THAT(alone.body, !Contains(R"("member":{"href")"));
}

TEST_CASE("client: a rejection is that of the HTTP API") {
  test_node node(declare());
  const auto same = [&](const auto& answer, const std::string& path, const std::string& body) {
    const auto problem = nlohmann::json::parse(node.request("POST", path, body).body);
    REQUIRE_FALSE(answer);
    CHECK(answer.why().detail == problem.at("detail"));
  };
  const auto client = node.client();
  same(client.send<stock>(goods("", 1)).get(), "/stocks", R"({"sku": ""})");
  same(client.send<stock>(goods("a\x01", 1)).get(), "/stocks", R"({"sku": "a\u0001"})");
  same(client.send<parcel>(parcel_of("a", 101)).get(), "/parcels", R"({"lines": [{"sku": "a", "qty": 101}]})");
  same(client.send<parcel>(open_parcel{}).get(), "/parcels", R"({"lines": []})");
  node.create(parcel_of("a", 100));
  same(client.send<parcel>(1, ship{}).get(), "/parcels/1/ship", "{}");
  node.stop_context("parcel");
  same(client.send<parcel>(1, pick{}).get(), "/parcels/1/pick", "{}");
}

TEST_CASE("client: a call that does not fit the declaration says so") {
  test_node node(declare());
  const auto client = node.client();
  CHECK_THAT(client.send<parcel>(goods("a", 1)).get().why().detail, Contains("'parcel' does not handle 'receive'"));
  CHECK_THAT(client.send<parcel>(pick{}).get().why().detail, Contains("needs the id or key of the aggregate that receives it"));
  CHECK_THAT(client.send<total>(1, pick{}).get().why().detail, Contains("is a view"));
  CHECK_THAT(client.read<parcel>("a").get().why().detail, Contains("has no keys"));
  CHECK_THAT(client.find<stock>("findAll", {}).get().why().detail, Contains("it has findByLeft"));
  CHECK(client.send<stock>(goods("a", 1), {.idempotency_key = std::string(255, 'k'), .timeout = 1h}).get());
  CHECK(client.send<stock>(goods("a", 1), {.idempotency_key = std::string(256, 'k')}).get().why().field == "idempotency_key");
  CHECK(client.read<stock>(1, {.timeout = 1h + 1ms}).get().why().field == "timeout");
  CHECK_THROWS_WITH(client.subscribe<note>("n", [](const auto&) {}), Contains("no context records 'note'"));
  CHECK_THROWS_WITH(client.subscribe<opened>("", [](const auto&) {}), Contains("1 to 255 bytes"));
}

TEST_CASE("client: an idempotency key holds over a restart, and for HTTP too") {
  test_node node(declare());
  const auto client = node.client();
  CHECK(client.send<stock>(goods("a", 5), {.idempotency_key = "k"}).get());
  node.crash_and_restart();
  CHECK(client.send<stock>(goods("a", 5), {.idempotency_key = "k"}).get()->is_replayed);
  CHECK(client.send<stock>(goods("a", 6), {.idempotency_key = "k"}).get().why().kind == rejection_kind::invalid);
  CHECK(node.request({"POST", "/stocks", {{"Content-Type", "application/json"}, {"Idempotency-Key", "k"}}, R"({"sku": "a", "qty": 5})"})
            .header("Idempotency-Replayed"));
  CHECK(node.row<stock>(1).left == 5);
}

TEST_CASE("client: a watch gets the row and each change of it, until its handle is destroyed") {
  test_node node(declare_split(GENERATE(false, true)), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const auto client = node.client();
  std::vector<std::int64_t> seen;
  const auto note = [&](const result<versioned_row<stock>>& now) { seen.push_back(now ? now->row.left : -1); };
  const auto missing = client.watch<stock>("a", {}, note);
  CHECK(client.send<stock>(goods("a", 5)).get());
  auto watch = client.watch<stock>("a", {}, note);
  node.advance(1s);
  CHECK(client.send<stock>(goods("a", 2)).get());
  node.advance(1s);
  watch.reset();
  CHECK(client.send<stock>(goods("a", 1)).get());
  node.advance(1s);
  CHECK(seen == std::vector<std::int64_t>{-1, 5, 7});
}

TEST_CASE("client: it outlives its node") {
  auto node = std::make_unique<test_node>(declare());
  const auto client = node->client();
  const auto held = client.subscribe<opened>("n", [](const auto&) {});
  node.reset();
  CHECK(client.send<stock>(goods("a", 5)).get().why().kind == rejection_kind::stopped);
  bool was_called = false;
  client.read<stock>(1, {}, [&](const auto& found) { was_called = !found; });
  CHECK(was_called);
}

TEST_CASE("subscriptions: the position advances only with an acknowledgement, and is durable") {
  test_node node(declare());
  std::vector<std::int64_t> seen;
  std::optional<received_event<received>> held;
  const auto subscribe = [&] {
    return node.client().subscribe<received>("labels", [&](const received_event<received>& e) {
      seen.push_back(e.event.left);
      e.event.left == 2 ? void(held = e) : e.acknowledge();
    });
  };
  node.create(goods("a", 1));  // before the subscription
  auto labels = subscribe();
  for (int i = 0; i < 2; ++i) node.create(goods("a", 1));
  CHECK(seen == std::vector<std::int64_t>{1, 2});
  const auto key = held->delivery_key;
  node.crash_and_restart();
  CHECK(seen == std::vector<std::int64_t>{1, 2, 2});
  CHECK(held->delivery_key == key);
  held->acknowledge();
  CHECK(seen == std::vector<std::int64_t>{1, 2, 2, 3});
  labels.reset();
  node.create(goods("a", 1));
  node.restart_with(declare());
  labels = subscribe();
  node.advance(10s);
  CHECK(seen == std::vector<std::int64_t>{1, 2, 2, 3, 4});
}

TEST_CASE("subscriptions: an event that is dropped or throws comes again, and holds back only its partition") {
  test_node node(declare_split(GENERATE(false, true)), {.shards = GENERATE(shard_id{1}, shard_id{3})});
  const std::string failure = GENERATE("drops", "throws", "throws a number", "keeps and throws");
  std::vector<received_event<received>> kept;
  bool is_broken = true;
  std::map<std::string, std::vector<std::int64_t>> done;
  const auto held = node.client().subscribe<received>("labels", [&](const received_event<received>& e) {
    if (is_broken && e.event.sku == "a" && e.event.left == 1) {
      if (failure == "keeps and throws") kept.push_back(e);
      if (failure == "throws a number") throw 42;
      return failure == "drops" ? void() : throw std::runtime_error("no paper");
    }
    done[e.event.sku].push_back(e.event.left);
    e.acknowledge();
  });
  for (const std::string name : {"a", "a", "b", "c", "d", "e", "f"}) node.create(goods(name, 1));
  node.advance(20s);
  CHECK((!done.empty() && !done.contains("a")));
  is_broken = false;
  node.advance(20s);
  CHECK(done["a"] == std::vector<std::int64_t>{1, 2});
  CHECK(done.size() == 6);
}

TEST_CASE("subscriptions: one name is not taken for two sets of events") {
  test_node node(declare());
  const auto take = [](auto& e) { e.acknowledge(); };
  auto first = node.client().subscribe<received, moved>("labels", take);
  CHECK_NOTHROW(node.client().subscribe<moved, received>("labels", take));
  CHECK_THROWS_WITH(node.client().subscribe<moved>("labels", take), Contains("for other events"));
  first.reset();
  CHECK_NOTHROW(node.client().subscribe<moved>("labels", take));
}

TEST_CASE("subscriptions: an acknowledgement counts while the subscription ends") {
  test_node node(declare());
  int deliveries = 0;
  subscription_handle held;
  const auto take = [&](const received_event<received>& e) {
    ++deliveries;
    held.reset();
    e.acknowledge();
  };
  held = node.client().subscribe<received>("labels", take);
  node.create(goods("a", 1));
  node.advance(1s);
  const auto next = node.client().subscribe<received>("labels", take);
  node.advance(60s);
  CHECK(deliveries == 1);
}

TEST_CASE("subscriptions: a follow-up continues the event's trace, and has one effect for any number of deliveries") {
  test_node node(declare());
  const auto client = node.client();
  int deliveries = 0;
  std::vector<std::string> traces;
  const auto held = client.subscribe<opened, received>("restock", [&]<class Event>(const received_event<Event>& e) {
    traces.push_back(e.traceparent.substr(3, 32));
    if constexpr (std::is_same_v<Event, opened>)
      if (!client.send<stock>(goods("z", 5), e.follow_up()).get() || ++deliveries < 3) return;
    e.acknowledge();
  });
  const std::string trace(32, 'a');
  CHECK(client.send<parcel>(parcel_of("a"), {.traceparent = "00-" + trace + "-00f067aa0ba902b7-01"}).get());
  node.advance(10s);
  CHECK(deliveries == 3);
  CHECK(client.read<stock>("z").get()->row.left == 5);
  CHECK(traces == std::vector<std::string>(4, trace));
}

}  // namespace crema::depot::system_client_test
