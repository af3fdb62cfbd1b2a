// Rules of the menu and the till.
#include <catch2/catch.hpp>

#include <crema/testing/given_when_then.hpp>
#include "examples/cafe/src/till.hpp"
#include "examples/cafe/tests/samples.hpp"

namespace cafe::shop_test {

using namespace crema::testing;

TEST_CASE("menu: a name is on it once, and it takes products up to its limit") {
  const auto menu = aggregate_fixture<product>{}.where("menu.productsMax", std::int64_t{2}).with_reference(dal).with_reference(coffee);
  const auto add_tea = compose<add_product>(coffee, product_name{"tea"});
  menu.when(compose<add_product>(coffee)).then_rejected(rejection_kind::conflict, "productName");
  menu.when(add_tea).then(compose<product_added>(add_tea));
  menu.with_reference(product{}).when(add_tea).then_rejected(rejection_kind::conflict);
}

TEST_CASE("menu: a change leaves what it does not name, and a removed product is gone") {
  const auto added = aggregate_fixture<product>::of(compose<product_added>(coffee)).with_reference(dal);
  const auto changing = [&](const product_changes& c) { return added.when(compose<change_product>(c, product_details{})); };
  changing({.price = krw(0)}).then(compose<product_changed>(coffee, price{krw(0)}));
  changing({.sold_out = true}).then(compose<product_changed>(coffee, sold_out{true}));
  changing({krw(500), false}).then_nothing();
  CHECK_FALSE(added.followed_by(only<product_removed>(added.when(remove_product{}))).exists());
}

TEST_CASE("till: given a sale that raced with a change of the currency, then each currency gets its own day") {
  const auto sale = [](const money& m) {
    return compose<issue_receipt>(issue_receipt{}, lines{with_tax({{.qty = 1, .amt = m}})}, tender{payment_method::cash}, order_count{1});
  };
  auto past = aggregate_fixture<till>{}.with_reference(dal);
  past.take(only<day_opened>(past.when(compose<prepare_till>(dal))));

  const auto first = past.when(sale({350, "EUR"}))->events;
  past.take(as<day_opened>(first.at(0)));
  past.take(as<receipt_issued>(first.at(1)));
  CHECK((past.state.day == calendar_date{20210225} && past.state.cash_expected == money{350, "EUR"}));

  const auto second = past.when(sale(krw(500)))->events;
  past.take(as<day_closed>(second.at(0)));
  past.take(as<day_opened>(second.at(1)));
  past.take(as<receipt_issued>(second.at(2)));
  CHECK((past.state.day == calendar_date{20210226} && past.state.cash_expected == krw(500) && past.state.last_receipt == 2));
}

}  // namespace cafe::shop_test
