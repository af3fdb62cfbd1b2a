// What an author's tests say about shards.
#include <catch2/catch.hpp>

#include <crema/testing/simulation.hpp>
#include <crema/testing/test_node.hpp>
#include "tests/support/warehouse.hpp"

namespace crema::warehouse::shards_test {

using namespace crema::testing;
using Catch::Contains;

TEST_CASE("test node: a system answers the same with any number of shards, also after a crash and an upgrade") {
  const auto shards = GENERATE(shard_id{1}, shard_id{3}, shard_id{64});
  test_node node(declare(), {.shards = shards});
  const auto order_of = [](std::int64_t at, std::int64_t qty) {
    return compose<place>(site{at}, basket{"Ann", {line{{site{1}, product{"p", 1}}}, line{{site{2}, product{"p", qty}}}}});
  };
  CHECK(node.create(order_of(3, 600)) % shards == 3 % shards);
  CHECK(node.try_create(order_of(1, 600)).why().detail == "Not enough of p.");
  node.crash_and_restart();
  node.restart_with(declare());
  node.create(order_of(2, 400));
  CHECK(node.rows<order>().size() == 2);
  CHECK(node.row<report>(1).units == 1002);
  CHECK_THAT(node.request("GET", "/reports/1").body, Contains(R"("largest":601)"));
  node.verify();
}

TEST_CASE("test node: a number of shards that it cannot have is rejected") {
  CHECK_THROWS_WITH(test_node(declare(), {.shards = 0}), Contains("1 to 64 shards"));
  CHECK_THROWS_WITH(test_node(declare(), {.shards = 65}), Contains("1 to 64 shards"));
  CHECK_THROWS_WITH(test_node(declare()).restart_with(declare(), {.shards = 2}),
                    Contains("keeps the clock, the data and the number of shards"));
}

TEST_CASE("kit: a simulated cluster has shards, and the report names them and counts the asks that crossed") {
  const auto report = simulation([] { return declare(); }).nodes(3).seeds(4).try_run();
  CHECK_THAT(to_string(report), Contains("The simulation passed") && Contains("2 runs with 3 nodes and 3 shards") &&
                                    Contains("2 runs with 3 nodes and 1 shard\n") && Contains("  order -> stock: "));
}

}  // namespace crema::warehouse::shards_test
