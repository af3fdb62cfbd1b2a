// Filters and totals on rows in memory. tests/queries compares the whole program with SQLite.
#include "core/reads/totals.hpp"

#include <catch2/catch.hpp>
#include <limits>

#include "core/encoding/json.hpp"
#include "core/queries/group_table.hpp"
#include "core/queries/row_order.hpp"
#include "tests/queries/trade.hpp"

namespace crema::totals_test {

using Catch::Contains;
using trade::order;

namespace {

field_ref at(std::string_view name) { return find_query_field(type_of<order>(), name).value_or(field_ref{}); }
total_spec total(total_function is, std::string_view name) { return {is, at(name)}; }
row_filter filter(std::string_view name, comparison is, const scalar& operand) {
  return {at(name).field, is, owned_scalar(operand), at(name).inner};
}

order with(const trade::order_facts& facts) { return compose<order>(facts); }
order freight_of(std::optional<money> freight) { return with({.freight = std::move(freight)}); }

// Each row is a piece of its own, as if each came from another shard. Returns the lines, or the rejection.
std::string totals_of(const std::vector<order>& rows, const totals_query& query) {
  const auto& type = type_of<order>();
  group_table all(type, query.by);
  for (const auto& row : rows) {
    group_table piece(type, query.by, query.filters);
    piece.add(1, &row);
    for (const auto& group : std::move(piece).take()) all.merge(group);
  }
  const auto lines = finish_totals(type, query, std::move(all).take());
  if (!lines) return lines.why().detail;
  const auto columns = columns_of(type, query.by);
  std::string text;
  for (const auto& line : *lines)
    for (std::size_t i = 0; i < line.size(); ++i)
      text += to_json_text(columns[i].field, line[i].value.view()) + line[i].currency + (i + 1 < line.size() ? " " : ";");
  return text;
}

}  // namespace

TEST_CASE("totals: each currency has its own group, and an amount without one joins the only other group") {
  const totals_query sum{{.totals = {total(total_function::sum, "freight"), {}}}};
  const auto euro = freight_of(money{5, "EUR"}), won = freight_of(money{7, "KRW"}), unset = freight_of(money{}), none = freight_of({});
  CHECK(totals_of({euro, won, euro}, sum) == "10EUR 2;7KRW 1;");
  CHECK(totals_of({unset, euro, none}, sum) == "5EUR 3;");
  CHECK(totals_of({won, none, euro}, sum) == "null 1;5EUR 1;7KRW 1;");
}

TEST_CASE("totals: a condition on money is rejected if the groups have several currencies") {
  totals_query query{{.totals = {total(total_function::sum, "freight")}}, {}, {{0, comparison::greater, owned_scalar(std::int64_t{6})}}};
  const auto euro = freight_of(money{5, "EUR"}), won = freight_of(money{7, "KRW"});
  CHECK(totals_of({euro, euro}, query) == "10EUR;");
  CHECK_THAT(totals_of({euro, won}, query), Contains("in EUR and in KRW") && Contains("freight.currency=EUR"));
  query.conditions.front().operand = owned_scalar(std::int64_t{0});
  CHECK(totals_of({euro, won}, query) == "5EUR;7KRW;");
}

TEST_CASE("totals: only the final sum must fit into 64 bits, and an average is rounded half to even") {
  constexpr auto most = std::numeric_limits<std::int64_t>::max();
  const auto high = with({.priority = most}), low = with({.priority = -most});
  const totals_query sum{{.totals = {total(total_function::sum, "priority")}}};
  CHECK(totals_of({high, high, low}, sum) == std::to_string(most) + ";");
  CHECK_THAT(totals_of({high, high}, sum), Contains("sum(priority) does not fit"));
  CHECK(totals_of({high, high}, {{.totals = {total(total_function::avg, "priority")}}}) == std::to_string(most) + ".0;");
  const totals_query average{{.totals = {total(total_function::avg, "freight")}}};
  for (const auto& [amount, rounded] : {std::pair(1, "0"), std::pair(3, "2"), std::pair(-1, "0"), std::pair(-3, "-2")})
    CHECK(totals_of({freight_of(money{amount, "EUR"}), freight_of(money{0, "EUR"})}, average) == rounded + std::string("EUR;"));
}

TEST_CASE("totals: a time belongs to the day of the zone, also on the day on which the clocks change") {
  constexpr std::int64_t midnight_ms = 1'635'631'200'000, hour_ms = 3'600'000;  // 2021-10-31 has 25 hours in Berlin
  std::vector<order> rows;
  for (std::int64_t hour = -1; hour <= 25; ++hour) rows.push_back(with({.ordered_at = {midnight_ms + hour * hour_ms}}));
  CHECK(totals_of(rows, {{{{at("orderDate"), time_unit::day}}, {{}}, "Europe/Berlin"}}) ==
        R"("2021-10-30" 1;"2021-10-31" 25;"2021-11-01" 1;)");
}

TEST_CASE("totals: a filter inside the grouped list selects its items, and a field of the row is not added up once for each item") {
  const auto two = with({.lines = {{.product_id = 1, .qty = 10}, {.product_id = 2, .qty = 3}}});
  const grouping by{.totals = {total(total_function::sum, "lines.qty")}};
  CHECK(totals_of({two, two}, {by, {filter("lines.productId", comparison::equal, std::int64_t{2})}}) == "6;");
  const auto why = check_grouping(type_of<order>(), {{{at("lines.productId")}}, {total(total_function::sum, "freight")}});
  CHECK_THAT(why.value_or(rejection()).detail, Contains("sum(freight) would count a value once for each item of 'lines'"));
}

TEST_CASE("filters: those inside one list hold for the same item") {
  const auto row = with({.lines = {{.amount = {5000, "KRW"}}, {.amount = {10, "EUR"}}}});
  const auto has_more_than_100 = [&](std::string_view currency) {
    const std::vector filters{filter("lines.amount.amount", comparison::greater, std::int64_t{100}),
                              filter("lines.amount.currency", comparison::equal, currency)};
    return row_matcher(type_of<order>(), filters).matches(1, &row);
  };
  CHECK(has_more_than_100("KRW"));
  CHECK_FALSE(has_more_than_100("EUR"));
}

TEST_CASE("order: money is sorted by currency and then by amount, after null and an amount that was never set") {
  std::vector<stored_row> rows;
  for (const auto& freight : std::vector<std::optional<money>>{money{1, "ZAR"}, money{9, "EUR"}, money{}, money{2, "EUR"}, std::nullopt})
    rows.push_back({rows.size() + 1, 1, value::of(freight_of(freight))});
  page_request request{.sort = {}};
  for (const auto& part : ordering_fields(type_of<order>(), at("freight"))) request.sort.push_back({part.field, false, false, part.inner});
  std::string ids;
  for (const auto& row : select_page(rows, request).rows) ids += std::to_string(row.id);
  CHECK(ids == "53421");
}

}  // namespace crema::totals_test
