// The order's rules with a payment provider.
#include <string>
#include <vector>

#include <crema/payments.hpp>
#include <crema/testing/given_when_then.hpp>
#include "catch.hpp"
#include "drink.hpp"
#include "samples.hpp"
#include "system.hpp"

namespace cafe::order_test {

using namespace crema::testing;

namespace {

const lines sold{{{1, "coffee", {}, 2, krw(500), krw(1000), {}, krw(0)}}};
const auto was_requested = compose<payment_requested>(
    order{}, phone_number{*two_coffees.phone}, summary_of(sold.lines), sold, shop_name{"Dal"}, tender{payment_method::provider},
    paid_in_mode{payments::payment_mode::test}, create_time{default_time}, status{order_status::awaiting_payment});
const auto was_ready = compose<payment_page_ready>(was_requested, payment_url{"https://pay.example/1"});
const auto was_ordered = compose<ordered>(was_requested, status{order_status::ordered}, was_unpaid{true});

using orders = aggregate_fixture<order>;

order_closed closed_as(order_status end) { return compose<order_closed>(was_requested, status{end}); }

aggregate_fixture<order> with_provider() {
  return aggregate_fixture<order>().with_settings(defaults_of(declare())).where("payment.provider", std::string("stripe"));
}
aggregate_fixture<order> waiting() { return with_provider().followed_by(was_requested).followed_by(was_ready); }

}  // namespace

TEST_CASE("order: given a provider, when an order is placed, then it asks for a checkout in the shop's currency, and waits") {
  const auto open = with_provider().with_reference(dal).with_reference(coffee);
  CHECK(as<payments::open_checkout>(only_ask(open.when(two_coffees)).command).price == krw(1000));
  open.with(payments::checkout_requested{}).when(two_coffees).then(was_requested);
  open.followed_by(was_requested).when(two_coffees).then_rejected(rejection_kind::conflict);
}

TEST_CASE("order: lines without tax are declared tax-free once any tax rate is entered") {
  const auto exempt = [](const orders& o) { return as<payments::open_checkout>(only_ask(o.when(two_coffees)).command).tax_free; };
  const auto open = with_provider().with_reference(dal).with_reference(coffee);
  CHECK(exempt(open) == 0);
  CHECK(exempt(open.with_reference(compose<product>(coffee, product_details{.tax_rate = 10_dec}))) == 1000);
}

TEST_CASE("order: an amount below the provider's minimum is called too small") {
  auto sweet = coffee;
  sweet.price = krw(40);
  const auto rejected = with_provider().with_reference(dal).with_reference(sweet).when(compose<place_order>(two_coffees, amt{krw(80)}));
  CHECK(rejected.why().detail.find("too small") != std::string::npos);
}

TEST_CASE("order: an order is pending until it has its page, and shows the page only while it waits") {
  const auto requested = with_provider().followed_by(was_requested);
  CHECK(is_pending(requested.state));
  requested.when(show_payment_page{"https://pay.example/1"}).then(was_ready);
  CHECK_FALSE(is_pending(waiting().state));
  for (const auto& ended : {waiting().followed_by(was_ordered), waiting().followed_by(closed_as(order_status::expired))}) {
    CHECK_FALSE(ended.state.payment_url);
    CHECK(is_pending(ended.state) == (ended.state.status == order_status::ordered));  // for its receipt
    ended.when(show_payment_page{"https://pay.example/2"}).then_nothing();
  }
}

TEST_CASE("order: only an order that waits is confirmed by its payment") {
  waiting().with_reference(coffee).when(confirm_order{}).then(was_ordered);
  waiting().followed_by(was_ordered).when(confirm_order{}).then_nothing();
  waiting().followed_by(closed_as(order_status::order_canceled)).when(confirm_order{}).then_nothing();
}

TEST_CASE("order: given a product that is sold out or removed, when the payment arrives, then the order is canceled") {
  const auto canceled = compose<order_closed>(closed_as(order_status::order_canceled), sold_out_product{"coffee"});
  waiting().with_reference(compose<product>(coffee, sold_out{true})).when(confirm_order{}).then(canceled);
  waiting().when(confirm_order{}).then(canceled);
}

TEST_CASE("order: an unpaid order ends once") {
  waiting().when(cancel_order{}).then(closed_as(order_status::order_canceled));
  waiting().when(close_order{payments::checkout_status::expired}).then(closed_as(order_status::expired));
  waiting().when(close_order{payments::checkout_status::failed}).then(closed_as(order_status::payment_failed));
  const auto canceled = waiting().followed_by(closed_as(order_status::order_canceled));
  canceled.when(cancel_order{}).then_nothing();
  canceled.when(close_order{payments::checkout_status::canceled}).then_nothing();
  waiting().followed_by(closed_as(order_status::expired)).when(cancel_order{}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("order: a refund's status comes with its own sum, and each change of either is recorded once") {
  const auto balance = [](std::int64_t returned, std::int64_t pending, std::int64_t failed) {
    return compose<note_refund>(payments::refund_balance{krw(returned), krw(pending), krw(failed)});
  };
  const auto changed = [](refund_state to, std::int64_t amount) { return compose<refund_changed>(was_ordered, refund{to, krw(amount)}); };
  const auto partly = waiting().followed_by(was_ordered).followed_by(changed(refund_state::refunded, 100));
  partly.when(balance(100, 0, 0)).then_nothing();
  partly.when(balance(300, 0, 0)).then(changed(refund_state::refunded, 300));
  partly.when(balance(100, 200, 0)).then(changed(refund_state::pending, 200));
  partly.when(balance(100, 200, 400)).then(changed(refund_state::failed, 400));
}

TEST_CASE("order: given a valid order, when it is fully refunded, then it is canceled unless it is made") {
  CHECK(policy_command_names(declare(), payments::checkout_refunded{}) == std::vector<std::string>{"cancel_refunded_order"});
  const auto paid = waiting().followed_by(was_ordered);
  CHECK(only<order_voided>(paid.with(drink_ordered{}).when(cancel_refunded_order{})).refunded == krw(1000));
  CHECK(only<order_refunded>(paid.with(made{}).when(cancel_refunded_order{})).refunded == krw(1000));
  waiting().followed_by(closed_as(order_status::expired)).when(cancel_refunded_order{}).then_nothing();
}

TEST_CASE("order: given nothing, when canceled, then there is no such order") {
  orders{}.when(cancel_order{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE("order: given it is paid in any way, then its customer cannot cancel it") {
  for (const auto by : {payment_method::provider, payment_method::cash, payment_method::terminal})
    orders::of(compose<ordered>(was_ordered, tender{by})).when(cancel_order{}).then_rejected(rejection_kind::conflict);
}

}  // namespace cafe::order_test
