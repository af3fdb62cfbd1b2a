// What the parsers of filters and totals accept, and how they explain a rejection.
#include <catch2/catch.hpp>

#include "http/resources/totals_request.hpp"
#include "tests/queries/trade.hpp"

namespace crema::http::query_parameters_test {

using Catch::Contains;

namespace {

const resource_declaration& orders() {
  static const auto system = trade::declaration();
  return system.contexts.at(2).resource.value();  // NOLINT(bugprone-unchecked-optional-access): it has aggregates
}

uri target_of(const std::string& query) { return parse_target("/orders?" + query).value_or(uri()); }
std::string utc() { return "UTC"; }

result<paging> list(const std::string& query, const finder_declaration* finder = nullptr) {
  return parse_paging(target_of(query), orders(), finder, 20, 20, utc);
}
std::string list_error(const std::string& query, const finder_declaration* finder = nullptr) {
  const auto parsed = list(query, finder);
  return parsed ? "accepted" : parsed.why().detail;
}
std::string totals_error(const std::string& query) {
  const auto parsed = parse_totals(target_of(query), orders(), 20, utc);
  return parsed ? "accepted" : parsed.why().detail;
}

}  // namespace

TEST_CASE("filters: an unknown operator gets the list of operators, and no hint at one with another meaning") {
  for (const std::string unknown : {"ge", "le", "neq", "nin", "like", "not", ""})
    CHECK_THAT(list_error("priority[" + unknown + "]=1"),
               Contains("The operators for priority are [eq], [gt], [gte], [lt], [lte], [ne], [in].") && !Contains("Did you mean"));
  CHECK_THAT(list_error("priorty[ge]=1"), Contains("Did you mean 'priority'?"));
  CHECK_THAT(list_error("stage[gt]=Open"), Contains("are [eq], [ne], [in]."));
  CHECK_THAT(list_error("shipTo=x"), Contains("as in shipTo.country"));
}

TEST_CASE("filters: every filter that OpenAPI lists is known to the parser") {
  for (const auto& filter : filter_parameters(orders(), nullptr, list_parameters))
    CHECK_THAT(list_error(filter.name + "=0"), !Contains("There is no parameter"));
}

TEST_CASE("filters: an amount of money is compared only within one currency, unless it is compared with 0") {
  for (const auto* const query : {"freight.amount[gt]=5", "freight.amount[in]=0,5", "freight.amount=5&freight.currency[in]=EUR,USD",
                                  "freight.amount=5&lines.amount.currency=EUR"})
    CHECK_THAT(list_error(query), Contains("freight.currency=EUR"));
  CHECK_THAT(list_error("freight[gt]=5"), Contains("freight.amount and freight.currency"));
  CHECK(list("freight.amount[gt]=0").ok());
  for (const auto* const query : {"freight.currency=eur", "freight.currency[ne]=EUX", "freight.currency[in]=EUR,usd"})
    CHECK_THAT(list_error(query), Contains("ISO 4217 in capitals"));
  CHECK(list("freight.currency[in]=XXX,HRK").ok());
  CHECK(list("freight.amount[gt]=5&freight.currency=EUR")->sort == list("sort=freight")->sort);
}

TEST_CASE("filters: a list of values has the quotes of CSV, and a limit") {
  const auto parsed = list("shipTo.city[in]=a,,%22b,%22%22c%22%22%22,d%22");
  std::string values;
  for (const auto& choice : parsed->filters.at(0).choices) values.append(std::get<std::string_view>(choice.view())) += '|';
  CHECK(values == R"(a||b,"c"|d"|)");
  for (const std::string broken : {"%22a", "%22a%22b", "%22a%22%22"})
    CHECK_THAT(list_error("shipTo.city[in]=" + broken), Contains("quote"));
  for (const std::string habit : {"a,%20b", "'a','b'", "(a,b)"})
    CHECK_THAT(list_error("shipTo.city[in]=" + habit), Contains("commas alone"));
  CHECK(list("shipTo.city[in]=%22's-Hertogenbosch%22,New%20York").ok());
  std::string ids = "id[in]=1";
  for (std::size_t n = 1; n < filter_choices_max; ++n) ids += ",1";
  CHECK(list(ids).ok());
  CHECK_THAT(list_error(ids + ",1"), Contains("at most 100"));
  CHECK_THAT(list_error("orderDate[ne]=1997-01-01"), Contains("exact times"));
}

TEST_CASE("sums: a filter on a field that is added up is rejected with both of its meanings") {
  const auto* const sum = &*std::ranges::find(orders().finders, "sumByStage", &finder_declaration::name);
  CHECK_THAT(list_error("priority[gt]=3", sum), Contains("sum(priority)[gt]") && Contains("/orders/totals"));
  const auto parsed = list("sum(priority)[gt]=3&isGift=true", sum);
  CHECK((parsed->sums.conditions.size() == 1 && parsed->filters.size() == 1));
  CHECK_THAT(list_error("max(priority)=3", sum), Contains("no such total"));
}

TEST_CASE("totals: a request that has no meaning is rejected with its cause") {
  const auto [query, cause] = GENERATE(table<std::string, std::string>({
      {"groupBy=stag", "Did you mean 'stage'?"},
      {"groupBy=shipTo", "is a record"},
      {"groupBy=week(orderDate)", "day(), month() or year()"},
      {"groupBy=month(priority)", "needs a time or a date"},
      {"totals=priority", "is not a total"},
      {"totals=sum()", "needs a field"},
      {"totals=sum(customerId)", "needs a number or money"},
      {"max(shipTo)[gt]=1", "needs a number"},
      {"count()[ge]=1", "The operators for count()"},
      {"count()=many", "count()"},
      {"sort=priority", "is not in groupBy"},
      {"groupBy=stage&groupBy=priority", "repeated"},
      {"cursor=00", "There is no parameter 'cursor'"},
      {"groupBy=id,customerId,priority,orderDate,shippedDate,stage,weight,freight", "at most 8"},
  }));
  CHECK_THAT(totals_error(query), Contains(cause));
}

}  // namespace crema::http::query_parameters_test
