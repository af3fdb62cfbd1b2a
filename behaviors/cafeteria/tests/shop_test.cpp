// Features beyond the original project: a menu, business days, and a report.
#include <catch2/catch.hpp>

#include <crema/testing/given_when_then.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/menu.hpp"
#include "behaviors/cafeteria/report.hpp"
#include "behaviors/cafeteria/sale.hpp"
#include "behaviors/cafeteria/shop.hpp"
#include "core/stored.hpp"
#include "tests/behaviors/records.hpp"

namespace crema::cafeteria::shop_test {

using namespace crema::testing;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;

namespace {

const product latte{"latte", 4500, false, false}, mocha{"mocha", 5000, true, false};

decision ordering(const char* name, std::int64_t how_many, std::int64_t amount, const product& first = latte) {
  return aggregate_fixture<order>{}.with_reference(first).with_reference(mocha).when(place_order{"01012345678", name, how_many, amount});
}

timestamp utc(std::string_view text) {
  timestamp t;
  REQUIRE(parse_iso_text(text, t));
  return t;
}

payment_approved paid(const char* name, std::int32_t day, std::int64_t amount) {
  return compose<payment_approved>(payment_approved{}, product_name{name}, qty{2}, amt{amount}, yyyymm{"202102"}, day_of_month{day},
                                   create_time{default_time});
}

}  // namespace

TEST_CASE("menu: given a menu, when an order has its price, then the payment is asked") {
  CHECK(as<approve_payment>(asked(ordering("latte", 2, 9000)).command).amt == 9000);
}

TEST_CASE("menu: given a menu, when an order has another amount, then it is told the right one") {
  for (const auto amount : {0, 4500, 8999, 9001}) {
    const auto refused = ordering("latte", 2, amount);
    refused.then_rejected(rejection_kind::invalid, "amt");
    CHECK_THAT(refused.why().detail, StartsWith("Field 'amt' must be 9000:"));
  }
}

TEST_CASE("menu: what is not on it, sold out, or beyond the highest amount cannot be ordered") {
  const auto misspelt = ordering("Latte", 1, 4500);
  misspelt.then_rejected(rejection_kind::invalid, "productName");
  CHECK_THAT(misspelt.why().detail, EndsWith("Did you mean 'latte'?"));
  ordering("mocha", 1, 5000).then_rejected(rejection_kind::conflict);
  const product gold{"gold", amt_max, false, false};
  CHECK(ordering("gold", 1, amt_max, gold).ok());
  ordering("gold", qty_max, amt_max, gold).then_rejected(rejection_kind::invalid, "qty");
}

TEST_CASE("menu: given an order that is paid, when the price has changed meanwhile, then the order stands") {
  CHECK(only<ordered>(
            aggregate_fixture<order>{}.with_reference(latte).with(payment_approved{}).when(place_order{"01012345678", "latte", 1, 4000}))
            .amt == 4000);
}

TEST_CASE("menu: a name is on it once, and it takes products up to its limit") {
  const auto menu = aggregate_fixture<product>{}.where("menu.productsMax", std::int64_t{2}).with_reference(latte);
  menu.when(add_product{"latte", 1, false}).then_rejected(rejection_kind::conflict);
  CHECK(only<product_added>(menu.when(add_product{"tea", 3000, false})).price == 3000);
  menu.with_reference(mocha).when(add_product{"tea", 3000, false}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("menu: a change leaves what it does not name, and a removed product is gone") {
  const auto added = aggregate_fixture<product>::of(compose<product_added>(mocha));
  CHECK(same(only<product_changed>(added.when(change_product{0, std::nullopt})), product_changed{"mocha", 0, true}));
  CHECK(same(only<product_changed>(added.when(change_product{std::nullopt, false})), product_changed{"mocha", 5000, false}));
  added.when(change_product{5000, true}).then_nothing();
  CHECK_FALSE(added.followed_by(only<product_removed>(added.when(remove_product{}))).exists());
}

TEST_CASE("shop: its time zone overrides the node's, and a day stays within the month that was counted") {
  const auto in_seoul = aggregate_fixture<payment>{}
                            .with_reference(shop{"Asia/Seoul"})
                            .ahead_of_utc(std::chrono::hours(9), "Asia/Seoul")
                            .at(utc("2021-01-31T23:30:00Z"));
  const auto counted_in = [&](const char* month) {
    return only<payment_approved>(in_seoul.with(compose<sale_counted>(sale_counted{}, yyyymm{month})).when(approve_payment{})).day_of_month;
  };
  CHECK(as<count_sale>(asked(in_seoul.when(approve_payment{})).command).yyyymm == "202102");
  CHECK(counted_in("202102") == 1);
  CHECK(counted_in("202101") == 31);
  CHECK(nearest_day({"202402"}, utc("2024-03-01T00:00:00Z")).day_of_month == 29);
  CHECK(nearest_day({"202101"}, utc("2020-12-31T23:30:00Z")).day_of_month == 1);
}

TEST_CASE("report: a row has one product of one day, and a cancel counts on the day of its order") {
  projection<daily_sale> report(cafeteria(), "dailySale");
  report.take(paid("latte", 1, 900)).take(paid("latte", 2, 50)).take(paid("latte", 1, 800)).take(paid("tea", 25, 7));
  report.take(compose<payment_canceled>(paid("latte", 1, 900), voided{false}));
  REQUIRE(report.size() == 3);
  CHECK(answered(report.row(1)) ==
        R"("yyyymm":"202102","day":"2021-02-01","productName":"latte","orders":1,"qty":2,"sumAmt":800,"cancels":1,"refunds":900,"tax":0)");
  CHECK(report.row(3).day == calendar_date{20210225});
}

TEST_CASE("report: a sum has the rows of all shards, and nothing of what it is not by") {
  const auto finders = cafeteria().views.back().resource.finders;
  const auto by_product = std::find_if(finders.begin(), finders.end(), [](const auto& f) { return f.name == "sumOfMonthByProduct"; });
  constexpr auto most = std::numeric_limits<std::int64_t>::max();
  const auto row = [](int day, const char* name, std::int64_t amount) {
    return stored_row{7, 1, value::of(daily_sale{"202102", calendar_date{20210200 + day}, name, 1, 2, amount, 0})};
  };
  const auto sums =
      *sums_of({row(1, "tea", most), row(1, "latte", 1), row(2, "latte", 20), row(1, "latte", 300), row(2, "tea", 1)}, *by_product);
  REQUIRE(sums.size() == 2);
  CHECK(answered(as<daily_sale>(sums[0].row)) ==
        R"("yyyymm":"202102","day":null,"productName":"latte","orders":3,"qty":6,"sumAmt":321,"cancels":0,"refunds":0,"tax":0)");
  CHECK(as<daily_sale>(sums[1].row).sum_amt == most);
}

TEST_CASE("shop: given an order, then the currency stays, whether the shop or the setting has named it") {
  const set_up_shop in_won{"Asia/Seoul", "KRW"}, in_euros{"Asia/Seoul", "EUR"}, zone_only{"Asia/Seoul"};
  aggregate_fixture<shop> by_setting;
  by_setting = by_setting.in_currency("KRW");
  for (const auto& past : {aggregate_fixture<shop>::of(compose<shop_set_up>(in_won)), by_setting}) {
    CHECK(only<shop_set_up>(past.when(in_euros)).currency == "EUR");
    past.with_reference(order{}).when(in_euros).then_rejected(rejection_kind::conflict);
    CHECK(only<shop_set_up>(past.with_reference(order{}).when(in_won)).currency == "KRW");
  }
  CHECK(by_setting.with_reference(order{}).when(zone_only).ok());
  CHECK(aggregate_fixture<shop>{}.with_reference(order{}).when(in_euros).ok());  // the order's amounts had no currency
}

TEST_CASE("shop: given a currency, when it is left out, then that is refused") {
  aggregate_fixture<shop>::of(shop_set_up{std::nullopt, "KRW"})
      .when(set_up_shop{"Asia/Seoul"})
      .then_rejected(rejection_kind::invalid, "currency");
}

}  // namespace crema::cafeteria::shop_test
