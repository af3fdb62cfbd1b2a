// Lists and totals through system_client, in virtual time.
#include <catch2/catch.hpp>

#include <crema/testing/test_node.hpp>
#include "tests/queries/trade.hpp"

namespace crema::trade::client_query_test {

using Catch::Contains;

TEST_CASE("client: lists and totals take the parameters of the HTTP API") {
  testing::node_options options;
  options.shards = GENERATE(shard_id{1}, shard_id{3});
  options.time_zone = "Asia/Seoul";
  testing::test_node node(declaration(), options);
  const auto client = node.client();
  constexpr timestamp new_year_in_seoul{852'044'400'000};
  for (const auto& [cents, country] : {std::pair(450, "Germany"), std::pair(90, "France"), std::pair(1200, "Spain")}) {
    const order_facts facts{.ordered_at = new_year_in_seoul, .freight = money{cents, "EUR"}, .ship_to = address{country}};
    REQUIRE(client.send<order>(compose<place_order>(facts)).get().ok());
  }
  const auto countries = [&](std::vector<query_parameter> query) {
    const auto found = client.list<order>(std::move(query)).get();
    std::string names;
    for (const auto& one : *found) names += one.row.ship_to.value_or(address()).country + " ";
    return names;
  };
  CHECK(countries({{"shipTo.country[in]", "Germany,France"}, {"isGift", false}, {"sort", "freight"}}) == "France Germany ");
  CHECK(countries({{"sort", "freight,desc"}, {"size", 2}}) == "Spain Germany ");
  CHECK(countries({{"sort", "freight,desc"}, {"size", 2}, {"page", 1}}) == "France ");
  CHECK_THAT(client.list<order>({{"freight.amount[gt]", 100}}).get().why().detail, Contains("freight.currency"));

  const auto groups = client.totals<order>({{"groupBy", "month(orderDate),stage"}, {"totals", "count(),avg(freight)"}}).get();
  const totals_row expected{{"month(orderDate)", "1997-01"}, {"stage", "Open"}, {"count()", 3}, {"avg(freight)", money{580, "EUR"}}};
  CHECK((*groups == std::vector{expected}));
  CHECK(client.totals<order>({{"groupBy", "nothing"}}).get().why().field == "groupBy");
}

}  // namespace crema::trade::client_query_test
