// Rules of the menu.

#include <crema/testing/given_when_then.hpp>
#include "catch.hpp"
#include "samples.hpp"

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

}  // namespace cafe::shop_test
