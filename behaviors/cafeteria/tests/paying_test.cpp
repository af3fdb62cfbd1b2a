// The order's rules with a payment provider. paying_flow_test.cpp runs the whole system.
#include <algorithm>
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include <crema/payments.hpp>
#include <crema/testing/given_when_then.hpp>
#include "behaviors/cafeteria/cafeteria.hpp"
#include "behaviors/cafeteria/order.hpp"
#include "behaviors/cafeteria/payment.hpp"
#include "behaviors/cafeteria/shop.hpp"
#include "payments/checkout.hpp"

namespace crema::cafeteria::paying_test {

using namespace crema::testing;

namespace {

const place_order two_coffees{"01033132570", "coffee", 2, 1000};
const auto was_requested = compose<payment_requested>(two_coffees, create_time{default_time}, status{order_status::awaiting_payment});
const auto was_ready = compose<payment_page_ready>(was_requested, payment_url{"https://pay.example/1"});
const auto was_ordered = compose<ordered>(was_requested, status{order_status::ordered});

order_closed closed_as(order_status end) { return compose<order_closed>(was_requested, status{end}); }

aggregate_fixture<order> with_provider() {
  return aggregate_fixture<order>().with_settings(defaults_of(cafeteria())).where("payment.provider", std::string("stripe"));
}
aggregate_fixture<order> waiting() { return with_provider().followed_by(was_requested).followed_by(was_ready); }

}  // namespace

TEST_CASE("paying: given a provider, when an order is placed, then it asks for a checkout in the shop's currency, and waits") {
  const auto price_of = [](const aggregate_fixture<order>& h) {
    return as<payments::open_checkout>(asked(h.when(two_coffees)).command).price;
  };
  CHECK(price_of(with_provider().in_currency("KRW")) == money{1000, "KRW"});
  CHECK(price_of(with_provider().in_currency("KRW").with_reference(shop{std::nullopt, "EUR"})) == money{1000, "EUR"});
  with_provider().when(two_coffees).then_rejected(rejection_kind::conflict);
  with_provider().in_currency("KRW").when(compose<place_order>(two_coffees, amt{1})).then_rejected(rejection_kind::invalid, "amt");
  with_provider().in_currency("KRW").with(payments::checkout_requested{}).when(two_coffees).then(was_requested);
}

TEST_CASE("paying: an order is pending until it has its page, and shows the page only while it waits") {
  const auto requested = with_provider().followed_by(was_requested);
  CHECK(is_pending(requested.state));
  requested.when(show_payment_page{"https://pay.example/1"}).then(was_ready);
  CHECK_FALSE(is_pending(waiting().state));
  for (const auto& ended : {waiting().followed_by(was_ordered), waiting().followed_by(closed_as(order_status::expired))}) {
    CHECK_FALSE(ended.state.payment_url);
    CHECK_FALSE(is_pending(ended.state));
    ended.when(show_payment_page{"https://pay.example/2"}).then_nothing();
  }
}

TEST_CASE("paying: only an order that waits is confirmed by its payment") {
  const auto pay = compose<approve_payment>(order_id{11}, two_coffees, has_checkout{true});
  waiting().when(confirm_order{}).then_asks(pay, void_payment{11});
  CHECK(as<order_closed>(waiting().when(confirm_order{})->if_rejected.at(0)).status == order_status::order_canceled);
  waiting().with(payment_approved{}).when(confirm_order{}).then(was_ordered);
  waiting().followed_by(was_ordered).when(confirm_order{}).then_nothing();
  waiting().followed_by(closed_as(order_status::order_canceled)).when(confirm_order{}).then_nothing();
}

TEST_CASE("paying: an unpaid order ends once") {
  waiting().when(cancel_order{}).then(closed_as(order_status::order_canceled));
  waiting().when(close_order{payments::checkout_status::expired}).then(closed_as(order_status::expired));
  waiting().when(close_order{payments::checkout_status::failed}).then(closed_as(order_status::payment_failed));
  const auto canceled = waiting().followed_by(closed_as(order_status::order_canceled));
  canceled.when(cancel_order{}).then_nothing();
  canceled.when(close_order{payments::checkout_status::canceled}).then_nothing();
  waiting().followed_by(closed_as(order_status::expired)).when(cancel_order{}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("paying: an order shows a refund only if it is no longer valid") {
  const note_refund done{refund_state::refunded};
  const auto expired = waiting().followed_by(closed_as(order_status::expired));
  const auto was_refunded = compose<refund_changed>(closed_as(order_status::expired), done);
  expired.when(done).then(was_refunded);
  expired.followed_by(was_refunded).when(done).then_nothing();
  waiting().followed_by(was_ordered).when(done).then_nothing();
}

TEST_CASE("paying: given a valid order, when it is fully refunded, then it is canceled") {
  CHECK(policy_command_names(cafeteria(), payments::checkout_refunded{}) ==
        std::vector<std::string>{"cancel_refunded_order", "note_refund"});
  CHECK(only<order_canceled>(waiting().followed_by(was_ordered).when(cancel_refunded_order{})).cancel_attempt == 1);
  waiting().followed_by(closed_as(order_status::expired)).when(cancel_refunded_order{}).then_nothing();
}

TEST_CASE("paying: a canceled payment is refunded only if the provider took it, and not when its chain is undone") {
  const auto refunds = [](bool at_provider, bool is_undo) {
    const auto e = compose<payment_canceled>(payment_canceled{}, has_checkout{at_provider}, voided{is_undo});
    return std::ranges::count(policy_command_names(cafeteria(), e), "cancel_checkout");
  };
  CHECK(refunds(true, false) == 1);
  CHECK(refunds(true, true) == 0);
  CHECK(refunds(false, false) == 0);
}

}  // namespace crema::cafeteria::paying_test
