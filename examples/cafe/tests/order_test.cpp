// The order's rules with a payment provider. paying_flow_test.cpp runs the whole system.
#include <catch2/catch.hpp>
#include <string>
#include <vector>

#include <crema/payments.hpp>
#include <crema/testing/given_when_then.hpp>
#include "examples/cafe/src/system.hpp"
#include "examples/cafe/tests/samples.hpp"

namespace cafe::order_test {

using namespace crema::testing;

namespace {

const lines sold{{{1, "coffee", {}, 2, krw(500), krw(1000), {}, krw(0)}}};
const auto was_requested =
    compose<payment_requested>(order{}, phone_number{*two_coffees.phone}, summary_of(sold.lines), sold, shop_name{"Dal"},
                               tender{payment_method::provider}, create_time{default_time}, status{order_status::awaiting_payment});
const auto was_ready = compose<payment_page_ready>(was_requested, payment_url{"https://pay.example/1"});
const auto was_ordered = compose<ordered>(was_requested, status{order_status::ordered}, was_unpaid{true});
const auto was_canceled = compose<order_canceled>(was_ordered, status{order_status::order_canceled}, cancel_attempt{1});
const auto was_reverted = compose<order_cancel_reverted>(was_ordered);

using orders = aggregate_fixture<order>;

order_closed closed_as(order_status end) { return compose<order_closed>(was_requested, status{end}); }

aggregate_fixture<order> with_provider() {
  return aggregate_fixture<order>().with_settings(defaults_of(declare())).where("payment.provider", std::string("stripe"));
}
aggregate_fixture<order> waiting() { return with_provider().followed_by(was_requested).followed_by(was_ready); }

}  // namespace

TEST_CASE("order: given a provider, when an order is placed, then it asks for a checkout in the shop's currency, and waits") {
  const auto open = with_provider().with_reference(dal).with_reference(coffee);
  CHECK(as<payments::open_checkout>(asked(open.when(two_coffees)).command).price == krw(1000));
  open.with(payments::checkout_requested{}).when(two_coffees).then(was_requested);
  open.followed_by(was_requested).when(two_coffees).then_rejected(rejection_kind::conflict);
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
  waiting().when(confirm_order{}).then(was_ordered);
  waiting().followed_by(was_ordered).when(confirm_order{}).then_nothing();
  waiting().followed_by(closed_as(order_status::order_canceled)).when(confirm_order{}).then_nothing();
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

TEST_CASE("order: given a valid order, when it is fully refunded, then it is canceled") {
  CHECK(policy_command_names(declare(), payments::checkout_refunded{}) == std::vector<std::string>{"cancel_refunded_order"});
  waiting().followed_by(was_ordered).when(cancel_refunded_order{}).then({was_canceled, repaid_by_provider{}});
  waiting().followed_by(closed_as(order_status::expired)).when(cancel_refunded_order{}).then_nothing();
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

TEST_CASE("order: given a void after a failed cancel, when that failure comes again, then the void stands") {
  const auto past = orders::of(was_ordered, was_canceled, was_reverted);
  const auto was_voided = compose<order_voided>(return_of_rest(past.state, {}), status{order_status::order_canceled});
  past.followed_by(was_voided).when(revert_cancel{11, 1}).then_nothing();
}

TEST_CASE("order: given an uncanceled or missing order, when a cancel is reverted, then nothing changes") {
  orders::of(was_ordered).when(revert_cancel{11, 0}).then_nothing();
  orders::of(was_ordered, was_canceled, was_reverted).when(revert_cancel{11, 1}).then_nothing();
  orders{}.when(revert_cancel{11, 1}).then_nothing();
}

}  // namespace cafe::order_test
