#include "line.hpp"

#include "catch.hpp"
#include "samples.hpp"
#include "wording.hpp"

namespace cafe::line_test {

TEST_CASE("line: tax is rounded once for each rate, half up") {
  const auto taxes = [](line_list all) {
    std::vector<std::int64_t> each;
    for (const auto& l : with_tax(std::move(all))) each.push_back(l.tax.amount);
    return each;
  };
  const line five{.amt = krw(5), .tax_rate = 10_dec};
  CHECK(taxes({five, {.amt = krw(3), .tax_rate = 20_dec}, five, five}) == std::vector<std::int64_t>{0, 1, 1, 0});
  CHECK(taxes({{.amt = krw(amt_max), .tax_rate = 8.875_dec}}) == std::vector<std::int64_t>{81'515'499'426});
}

TEST_CASE("line: refunds in any portions add up to what was sold") {
  for (std::int64_t gross = 0; gross < 200; ++gross)
    for (std::int64_t portion = 1; portion <= 3; ++portion) {
      auto sold = with_tax({{.qty = 7, .amt = krw(gross), .tax_rate = 19_dec}});
      const line_list all{sold[0], take_back(sold[0], portion), take_back(sold[0], portion), take_back_rest(sold).at(0)};
      REQUIRE(total_of(all, &line::qty) == 0);
      for (const auto member : {&line::amt, &line::tax}) REQUIRE(total_of(all, member) == krw(0));
    }
}

TEST_CASE("line: the summary of the longest name is cut between characters") {
  std::string name;
  for (std::size_t n = 0; n < name_length_max; ++n) name += "차";
  CHECK(summary_of({{.product_name = name}}).product_name == name);
  CHECK(summary_of({{.product_name = name}, {}}).product_name == name.substr(9) + " +1");
}

TEST_CASE("line: an adjustment is shared by amount, and its reversal is exact") {
  const auto sold = with_tax({{.amt = {2200, "KRW"}, .tax_rate = decimal{10}}, {.amt = {0, "KRW"}}, {.amt = {1100, "KRW"}}});
  const std::int64_t sign = GENERATE(1, -1);
  const auto shares = spread_over(sold, {sign * 1000, "KRW"});
  CHECK(shares.front().amt.amount == sign * 667);
  CHECK(total_of(shares).amount == sign * 1000);
  CHECK(total_of(shares, &line::tax).amount == sign * 61);
}

TEST_CASE("wording: amounts are written as people write them") {
  CHECK(wording{spoken::en}(money{-123'456'789, "EUR"}) == "-1,234,567.89 EUR");
  CHECK(wording{spoken::ko}(money{-450'000, "KRW"}) == "-450,000원");
  CHECK(wording{}(krw(999)) == "999 KRW");
}

}  // namespace cafe::line_test
