// The cafeteria's rules, one aggregate at a time: given events, when a command, then events or a rejection.
#include "behaviors/cafeteria/cafeteria.hpp"

#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include <crema/testing/given_when_then.hpp>
#include "behaviors/cafeteria/customercenter.hpp"
#include "behaviors/cafeteria/drink.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "behaviors/cafeteria/sale.hpp"
#include "core/encoding/codec.hpp"

namespace crema::cafeteria::rules_test {

using namespace crema::testing;

namespace {

constexpr timestamp mar_2021{1614556800000};  // 2021-03-01T00:00:00Z
const std::string phone = "01033132570";

const place_order two_coffees{phone, "coffee", 2, 1000};
const auto was_ordered = compose<ordered>(two_coffees, create_time{default_time}, status{order_status::ordered});
const auto was_canceled = compose<order_canceled>(was_ordered, status{order_status::order_canceled}, cancel_attempt{1});
const auto was_reverted = compose<order_cancel_reverted>(was_ordered);

const auto pay = compose<approve_payment>(order_id{11}, two_coffees);
const auto was_paid = compose<payment_approved>(pay, yyyymm{"202102"}, create_time{default_time}, status{payment_status::payment_approved});
const auto was_refunded = compose<payment_canceled>(was_paid, status{payment_status::payment_canceled});

const auto brew = compose<make_drink>(pay);
const auto stop_it = compose<cancel_drink>(pay, cancel_attempt{1});
const auto was_queued = compose<drink_ordered>(brew, create_time{default_time}, status{drink_status::payment_approved});
const auto was_receipted = compose<receipted>(was_queued, status{drink_status::receipted});
const auto was_made = compose<made>(was_queued, status{drink_status::made});
const auto was_stopped = compose<drink_canceled>(was_queued, status{drink_status::drink_canceled}, was_known{true});
const auto was_too_late = compose<cancel_failed>(was_receipted, cancel_attempt{1});

const auto count = compose<count_sale>(pay, yyyymm{"202102"});
const auto uncount = compose<uncount_sale>(count);
const auto was_counted = compose<sale_counted>(count, sum_amt{1000});

using orders = aggregate_fixture<order>;
using payments = aggregate_fixture<payment>;
using drinks = aggregate_fixture<drink>;
using sales = aggregate_fixture<sale>;

template <record T>
void comes_back(const T& object) {
  const auto& type = type_of<T>();
  std::string bytes;
  encode_fields(type, &object, bytes);
  const auto back = decode_fields(type, type.version, bytes);
  REQUIRE(back.template as<T>() != nullptr);
  std::string again;
  encode_fields(type, back.data(), again);
  CHECK(again == bytes);
  for (const auto& f : type.fields) {
    INFO(type.name << "." << f.name);
    CHECK(f.get(&object) == f.get(back.data()));
  }
}

}  // namespace

TEST_CASE("order: given nothing, when placed, then it asks for the payment") {
  const auto r = orders{}.when(two_coffees);
  REQUIRE(r.ok());
  CHECK(r->events.empty());
  REQUIRE(r->asks.size() == 1);
  const auto* asked = r->asks.front().command.as<approve_payment>();
  REQUIRE(asked != nullptr);
  CHECK(asked->order_id == 11);
  CHECK(asked->phone_number == phone);
  CHECK(asked->product_name == "coffee");
  CHECK(asked->qty == 2);
  CHECK(asked->amt == 1000);
  CHECK_FALSE(r->asks.front().to.has_value());
}

TEST_CASE("order: given nothing, when placed and paid, then it is Ordered") {
  const auto e = only<ordered>(orders{}.with(was_paid).when(two_coffees));
  CHECK(e.phone_number == phone);
  CHECK(e.product_name == "coffee");
  CHECK(e.qty == 2);
  CHECK(e.amt == 1000);
  CHECK(e.create_time == default_time);
  CHECK(orders::of(e).state.status == order_status::ordered);
}

TEST_CASE("order: given an order, when placed again, then it is rejected") {
  orders::of(was_ordered).with(was_paid).when(two_coffees).then_rejected(rejection_kind::conflict);
}

TEST_CASE("order: given nothing, when canceled, then there is no such order") {
  orders{}.when(cancel_order{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE("order: given an order, when canceled, then it is OrderCanceled by its first attempt") {
  const auto e = only<order_canceled>(orders::of(was_ordered).when(cancel_order{}));
  CHECK(e.cancel_attempt == 1);
  CHECK(e.create_time == was_ordered.create_time);
  CHECK(orders::of(was_ordered, e).state.status == order_status::order_canceled);
}

TEST_CASE("order: given a canceled order, when canceled again, then nothing changes and that is a success") {
  orders::of(was_ordered, was_canceled).when(cancel_order{}).then_nothing();
}

TEST_CASE("order: given a canceled order, when its cancel failed, then the order is Ordered again") {
  const auto e = only<order_cancel_reverted>(orders::of(was_ordered, was_canceled).when(revert_cancel{11, 1}));
  CHECK(orders::of(was_ordered, was_canceled, e).state.status == order_status::ordered);
}

TEST_CASE("order: given a failed cancel, when canceled again, then it is a new attempt") {
  const auto e = only<order_canceled>(orders::of(was_ordered, was_canceled, was_reverted).when(cancel_order{}));
  CHECK(e.cancel_attempt == 2);
}

TEST_CASE("order: given a second cancel, when the first one's failure comes late, then the second stands") {
  auto second = was_canceled;
  second.cancel_attempt = 2;
  orders::of(was_ordered, was_canceled, was_reverted, second).when(revert_cancel{11, 1}).then_nothing();
}

TEST_CASE("order: given an uncanceled or missing order, when a cancel is reverted, then nothing changes") {
  orders::of(was_ordered).when(revert_cancel{11, 0}).then_nothing();
  orders::of(was_ordered, was_canceled, was_reverted).when(revert_cancel{11, 1}).then_nothing();
  orders{}.when(revert_cancel{11, 1}).then_nothing();
}

TEST_CASE("payment: given nothing, when approval is requested, then it asks to count the sale of this month") {
  const auto r = payments{}.when(pay);
  REQUIRE(r.ok());
  CHECK(r->events.empty());
  REQUIRE(r->asks.size() == 1);
  const auto* asked = r->asks.front().command.as<count_sale>();
  REQUIRE(asked != nullptr);
  CHECK(asked->yyyymm == "202102");
  CHECK(asked->phone_number == phone);
  CHECK(asked->amt == 1000);
  CHECK(asked->order_id == 11);
}

TEST_CASE(
    "payment: given nothing, when approval is requested and the sale is counted, then it is PaymentApproved with what the drink needs") {
  const auto e = only<payment_approved>(payments{}.with(was_counted).when(pay));
  CHECK(e.order_id == 11);
  CHECK(e.product_name == "coffee");
  CHECK(e.qty == 2);
  CHECK(e.amt == 1000);
  CHECK(e.yyyymm == "202102");
  CHECK(payments::of(e).state.status == payment_status::payment_approved);
}

TEST_CASE("payment: given a shop in Seoul, when paid at half past eight on the first of a month, then it is counted in that month") {
  constexpr timestamp half_an_hour_to_february{1612135800000};  // in UTC
  const auto early = payments{}.at(half_an_hour_to_february);
  CHECK(as<count_sale>(only_ask(early.when(pay)).command).yyyymm == "202101");
  CHECK(as<count_sale>(only_ask(early.in_time_zone("Asia/Seoul").when(pay)).command).yyyymm == "202102");
}

TEST_CASE("payment: given the month turns between asking and approving, then the payment keeps the month that was counted") {
  auto late = payments{}.with(was_counted);
  late = late.at(mar_2021);
  CHECK(only<payment_approved>(late.when(pay)).yyyymm == "202102");
}

TEST_CASE("payment: given an approved payment, when approved again, then nothing changes and the first approval is returned") {
  const auto r = payments::of(was_paid).when(pay);
  r.then_nothing();
  const auto* answer = r->answer.as<payment_approved>();
  REQUIRE(answer != nullptr);
  CHECK(answer->order_id == 11);
  CHECK(answer->yyyymm == "202102");
  CHECK(answer->create_time == default_time);
}

TEST_CASE("payment: given a canceled payment, when approval is requested, then it is rejected") {
  payments::of(was_paid, was_refunded).when(pay).then_rejected(rejection_kind::conflict);
}

TEST_CASE("payment: given an approved payment, when canceled, then it is PaymentCanceled and still there") {
  const auto e = only<payment_canceled>(payments::of(was_paid).when(cancel_payment{11}));
  CHECK(e.yyyymm == "202102");
  CHECK(e.amt == 1000);
  CHECK(payments::of(was_paid, e).exists());
  CHECK(payments::of(was_paid, e).state.status == payment_status::payment_canceled);
}

TEST_CASE("payment: given no payment or one already reversed, when canceled, then nothing changes") {
  for (const auto& past : {payments{}, payments::of(was_paid, was_refunded)}) past.when(cancel_payment{11}).then_nothing();
}

TEST_CASE("drink: given nothing, when the payment is approved, then the barista knows it") {
  const auto e = only<drink_ordered>(drinks{}.when(brew));
  CHECK(e.order_id == 11);
  CHECK(e.create_time == default_time);
  CHECK(drinks::of(e).state.status == drink_status::payment_approved);
}

TEST_CASE("drink: given a drink in any state, when made known again, then nothing changes") {
  for (const auto& past : {drinks::of(was_queued), drinks::of(was_queued, was_receipted), drinks::of(was_queued, was_receipted, was_made),
                           drinks::of(was_queued, was_stopped), drinks::of(was_stopped)})
    past.when(brew).then_nothing();
}

TEST_CASE("drink: PaymentApproved → Receipted → Made, and the same status twice changes nothing") {
  const auto first = only<receipted>(drinks::of(was_queued).when(receipt_drink{}));
  CHECK(drinks::of(was_queued, first).state.status == drink_status::receipted);
  drinks::of(was_queued, first).when(receipt_drink{}).then_nothing();
  const auto second = only<made>(drinks::of(was_queued, first).when(finish_drink{}));
  CHECK(drinks::of(was_queued, first, second).state.status == drink_status::made);
  drinks::of(was_queued, first, second).when(finish_drink{}).then_nothing();
}

TEST_CASE("drink: every other step of the barista is rejected with a sentence") {
  drinks::of(was_queued).when(finish_drink{}).then_rejected(rejection_kind::conflict);
  drinks::of(was_queued, was_receipted, was_made).when(receipt_drink{}).then_rejected(rejection_kind::conflict);
  drinks::of(was_queued, was_stopped).when(receipt_drink{}).then_rejected(rejection_kind::conflict);
  drinks::of(was_queued, was_stopped).when(finish_drink{}).then_rejected(rejection_kind::conflict);
  drinks{}.when(receipt_drink{}).then_rejected(rejection_kind::not_found);
  drinks{}.when(finish_drink{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE("drink: given a drink nobody has started, when its order is canceled, then it is DrinkCanceled") {
  const auto e = only<drink_canceled>(drinks::of(was_queued).when(stop_it));
  CHECK(e.was_known);
  CHECK(drinks::of(was_queued, e).state.status == drink_status::drink_canceled);
  drinks::of(was_queued, e).when(stop_it).then_nothing();
}

TEST_CASE("drink: given a receipted or made drink, when its order is canceled, then the cancel fails and the drink stays") {
  for (const auto& past : {drinks::of(was_queued, was_receipted), drinks::of(was_queued, was_receipted, was_made)}) {
    const auto e = only<cancel_failed>(past.when(stop_it));
    CHECK(e.status == past.state.status);
    CHECK(e.phone_number == phone);
    auto after = past;
    after.apply(e);
    CHECK(after.state.status == past.state.status);
    after.when(stop_it).then_nothing();
    auto again = stop_it;
    again.cancel_attempt = 2;
    CHECK(only<cancel_failed>(after.when(again)).cancel_attempt == 2);
  }
}

TEST_CASE("drink: given the cancel comes before the drink is known, then the drink is canceled for good") {
  const auto e = only<drink_canceled>(drinks{}.when(stop_it));
  CHECK_FALSE(e.was_known);
  CHECK(e.order_id == 11);
  CHECK(e.product_name == "coffee");
  const auto after = drinks::of(e);
  CHECK(after.exists());
  after.when(brew).then_nothing();
  CHECK(after.state.phone_number == phone);
}

TEST_CASE("sale: given nothing, when an order is counted, then the sum is its amount") {
  const auto e = only<sale_counted>(sales{}.when(count));
  CHECK(e.sum_amt == 1000);
  CHECK(e.order_id == 11);
  CHECK(e.product_name == "coffee");
  CHECK(sales::of(e).state.sum_amt == 1000);
  CHECK(sales::of(e).state.yyyymm == "202102");
}

TEST_CASE("sale: given a sum, when an order is canceled, then the amount is taken off and the sale stays, at zero too") {
  const auto e = only<sale_uncounted>(sales::of(was_counted).when(uncount));
  CHECK(e.sum_amt == 0);
  CHECK(sales::of(was_counted, e).exists());
}

TEST_CASE("sale: an order without a price makes a sale of zero, which is there") {
  const auto e = only<sale_counted>(sales{}.when(count_sale{11, phone, "water", "202102", 0}));
  CHECK(sales::of(e).exists());
}

TEST_CASE("sale: nothing is taken from a sale that is not there, and never more than there is") {
  sales{}.when(uncount).then_nothing();
  sales::of(was_counted).when(uncount_sale{12, phone, "tea", "202102", 1001}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("sale: the sum is never wrapped") {
  auto full = was_counted;
  full.sum_amt = sum_amt_max - 1000;
  CHECK(only<sale_counted>(sales::of(full).when(count)).sum_amt == sum_amt_max);
  full.sum_amt += 1;
  sales::of(full).when(count).then_rejected(rejection_kind::conflict);
}

TEST_CASE("sale: two pairs of phone and month never share a key") {
  CHECK(sale_key("202102", phone) == sale_key("202102", phone));
  CHECK(sale_key("202102", phone) != sale_key("202103", phone));
  CHECK(sale_key("202102", "1|2") != sale_key("202102", "12"));
}

TEST_CASE("cafeteria: it has the contexts and views of the original") {
  const auto system = crema::cafeteria::cafeteria();
  REQUIRE_NOTHROW(system.check());
  std::vector<std::string> contexts, views;
  for (const auto& c : system.contexts)
    if (c.name != "kakaotalk") contexts.push_back(c.name);
  for (const auto& v : system.views) views.push_back(v.resource.collection);
  CHECK(contexts == std::vector<std::string>{"order", "payment", "drink", "sale", "customercenter"});
  CHECK(views == std::vector<std::string>{"mypages", "orderinfos", "salePages"});
  CHECK(system.contexts[2].resource->verbs.size() == 2);
  CHECK(system.contexts[3].resource->verbs.empty());  // PUT /sumAmt is internal
}

TEST_CASE("cafeteria: event and row names are what is on disk") {
  const auto types = crema::cafeteria::cafeteria().catalog();
  for (const auto* name : {"Ordered", "OrderCanceled", "OrderCancelReverted", "PaymentApproved", "PaymentCanceled", "DrinkOrdered",
                           "Receipted", "Made", "DrinkCanceled", "CancelFailed", "SaleCounted", "SaleUncounted", "order", "payment",
                           "drink", "sale", "mypage", "orderinfo", "salePage"}) {
    INFO(name);
    CHECK(types.by_stored_name.contains(name));
  }
}

TEST_CASE("cafeteria: every record comes back from its bytes") {
  comes_back(two_coffees);
  comes_back(cancel_order{});
  comes_back(revert_cancel{11, 3});
  comes_back(was_ordered);
  comes_back(was_canceled);
  comes_back(was_reverted);
  comes_back(orders::of(was_ordered, was_canceled).state);
  comes_back(pay);
  comes_back(cancel_payment{11});
  comes_back(was_paid);
  comes_back(was_refunded);
  comes_back(payments::of(was_paid, was_refunded).state);
  comes_back(brew);
  comes_back(receipt_drink{});
  comes_back(finish_drink{});
  comes_back(stop_it);
  comes_back(was_queued);
  comes_back(was_receipted);
  comes_back(was_made);
  comes_back(was_stopped);
  comes_back(was_too_late);
  comes_back(drinks::of(was_queued, was_receipted, was_too_late).state);
  comes_back(count);
  comes_back(uncount);
  comes_back(was_counted);
  comes_back(sale_uncounted{11, phone, "coffee", 1000, "202102", 0});
  comes_back(sales::of(was_counted).state);
  comes_back(mypage{11, phone, "coffee", 2, 1000, mypage_status::order_canceled, mypage_status::receipted});
  comes_back(orderinfo{11, phone, "coffee", 2, drink_status::drink_canceled});
  comes_back(sale_page{11, phone, "coffee", -1000, "202102", 0});
}

TEST_CASE("cafeteria: the limits of an order are the ones that are published") {
  const auto& t = type_of<place_order>();
  for (const auto* name : {"phoneNumber", "productName", "qty", "amt"}) CHECK(t.find(name)->required);
  CHECK(t.find("phoneNumber")->max_length == 32);
  CHECK(t.find("productName")->max_length == 100);
  CHECK(t.find("qty")->min == 1);
  CHECK(t.find("qty")->max == 1'000'000);
  CHECK(t.find("amt")->min == 0);
  CHECK(t.find("amt")->max == 1'000'000'000'000);
}

}  // namespace crema::cafeteria::rules_test
