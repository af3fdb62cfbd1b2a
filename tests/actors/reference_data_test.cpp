// What deciders read without a message: never older than an answer, in one shard and under a lease.
#include "actors/runtime/reference_data.hpp"

#include <catch2/catch.hpp>

#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/menu.hpp"
#include "behaviors/cafeteria/shop.hpp"
#include "tests/actors/stepped_node.hpp"

namespace crema::testing::reference_data_test {

using namespace std::chrono_literals;
using actors::reference_data;

namespace {

actors::runtime_settings with_menu() {
  actors::runtime_settings s;
  s.system.emplace("menu.productsMax", std::int64_t{10});
  return s;
}

struct till : stepped_node {
  till() : stepped_node(cafeteria::cafeteria(), with_menu()) { run_until_idle(); }

  std::shared_ptr<pending> order_at(std::int64_t price) {
    auto sent = send("order", {}, cafeteria::place_order{"01012345678", "latte", 1, price});
    run_until_idle();
    return sent;
  }
};

// The menu is another shard's, whose changes come without a word.
struct till_among_shards : till {
  std::vector<std::function<void(result<reference_data::tables>)>> waiting;
  std::int64_t price = 100;

  till_among_shards() {
    read_references = [this](auto go) { waiting.push_back(std::move(go)); };
    crash();
    run_until_idle();
  }
  reference_data::tables menu() const { return {{&type_of<cafeteria::product>(), {{1, value::of(cafeteria::product{"latte", price})}}}}; }
  void answer(const std::optional<rejection>& why = {}) {
    REQUIRE_FALSE(waiting.empty());
    for (const auto& go : std::exchange(waiting, {})) why ? go(*why) : go(menu());
    run_until_idle();
  }
  void take_lease() {
    const auto first = order_at(100);
    answer();
    REQUIRE(first->ok());
  }
};

}  // namespace

TEST_CASE("reference data: a change counts from its answer on, and after a restart") {
  till n;
  REQUIRE_FALSE(n.ask("menu", {}, cafeteria::add_product{"latte", 100}).refused);
  CHECK(n.order_at(100)->ok());
  REQUIRE_FALSE(n.ask("menu", 1, cafeteria::change_product{200}).refused);
  CHECK_FALSE(n.order_at(100)->ok());
  n.crash();
  n.run_until_idle();
  CHECK_FALSE(n.order_at(100)->ok());
  CHECK(n.order_at(200)->ok());
}

TEST_CASE("reference data: under a lease nobody waits, and behind it nobody decides by what is old") {
  till_among_shards n;
  n.take_lease();
  n.price = 200;
  n.advance(reference_data::lease - 1ms);
  CHECK(n.order_at(100)->ok());
  CHECK(n.waiting.size() == 1);  // the next lease is asked for
  n.advance(1ms);
  const auto late = n.order_at(100);
  CHECK_FALSE(late->done());
  n.answer();
  REQUIRE((late->done() && late->answer->refused));
  CHECK(late->answer->refused->field == "amt");
}

TEST_CASE("reference data: a lease begins when it is asked for, not when it is granted") {
  till_among_shards n;
  n.order_at(100);
  n.advance(reference_data::lease);
  n.answer();
  CHECK_FALSE(n.order_at(100)->done());
}

TEST_CASE("reference data: who knows a newer price than the lease is not refused") {
  till_among_shards n;
  n.take_lease();
  n.price = 200;
  const auto early = n.order_at(200);
  n.answer();
  CHECK(early->ok());
}

TEST_CASE("reference data: a late answer to an earlier question does not replace the rows of a later lease") {
  till_among_shards n;
  n.order_at(100);
  const auto [earlier, old_menu] = std::pair(std::exchange(n.waiting, {}), n.menu());
  n.advance(1ms);
  n.price = 200;
  n.order_at(200);
  n.answer();
  earlier.front()(old_menu);
  n.run_until_idle();
  CHECK(n.order_at(200)->ok());
}

TEST_CASE("reference data: where other shards cannot be asked, the caller is told and nothing is recorded") {
  till_among_shards n;
  const auto sent = n.order_at(100);
  n.answer(rejection{rejection_kind::stopped, "No node leads.", {}});
  REQUIRE((sent->done() && sent->answer->refused));
  CHECK(sent->answer->refused->kind == rejection_kind::stopped);
  CHECK(n.event_names().empty());
}

TEST_CASE("reference data: whether there is any order is seen at once, also where the rows are cached") {
  till n;
  REQUIRE_FALSE(n.ask("shop", {}, cafeteria::set_up_shop{std::nullopt, "EUR"}).refused);
  REQUIRE_FALSE(n.ask("shop", {}, cafeteria::set_up_shop{std::nullopt, "KRW"}).refused);
  REQUIRE(n.order_at(100)->ok());
  CHECK(n.ask("shop", {}, cafeteria::set_up_shop{std::nullopt, "EUR"}).refused);
}

TEST_CASE("reference data: whether another shard has any order is asked anew, also under a lease") {
  till_among_shards n;
  REQUIRE_FALSE(n.ask("shop", {}, cafeteria::set_up_shop{std::nullopt, "KRW"}).refused);
  n.order_at(1);  // refused, but it takes a lease
  n.answer();
  const auto change = n.send("shop", {}, cafeteria::set_up_shop{std::nullopt, "EUR"});
  n.run_until_idle();
  REQUIRE(n.waiting.size() == 1);
  n.waiting.front()(reference_data::tables{{&type_of<cafeteria::order>(), {{0, value::of(cafeteria::order{})}}}});
  n.run_until_idle();
  REQUIRE((change->done() && change->answer->refused));
  CHECK(change->answer->refused->field == "currency");
}

}  // namespace crema::testing::reference_data_test
