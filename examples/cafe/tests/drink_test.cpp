#include "drink.hpp"

#include <crema/testing/given_when_then.hpp>
#include "catch.hpp"
#include "system.hpp"

namespace cafe::drink_test {

using namespace crema::testing;

namespace {

const std::string phone = "01033132570";
const auto brew = compose<make_drink>(make_drink{}, order_id{11}, phone_number{phone}, product_name{"coffee"}, lines{line_list(1)});
const auto was_queued = compose<drink_ordered>(brew, create_time{default_time}, status{drink_status::payment_approved});
const auto was_receipted = compose<receipted>(was_queued, status{drink_status::receipted});
const auto was_finished = compose<made>(was_queued, status{drink_status::made});
const auto was_put_back = compose<put_back>(was_queued);
const auto was_stopped = compose<drink_voided>(was_queued, status{drink_status::drink_canceled}, was_made{false});

using drinks = aggregate_fixture<drink>;

}  // namespace

TEST_CASE("drink: given nothing, when the payment is approved, then the barista knows it") {
  const auto e = only<drink_ordered>(drinks{}.when(brew));
  CHECK(e.order_id == 11);
  CHECK(e.create_time == default_time);
  CHECK(drinks::of(e).state.status == drink_status::payment_approved);
}

TEST_CASE("drink: given a drink in any state, when made known again, then nothing changes") {
  for (const auto& past :
       {drinks::of(was_queued), drinks::of(was_queued, was_receipted), drinks::of(was_queued, was_receipted, was_finished),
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

TEST_CASE("drink: given it was started by mistake, when put back, then it waits to be started as if it never had been") {
  const auto past = drinks::of(was_queued, was_receipted);
  const auto e = only<put_back>(past.when(put_back_drink{}));
  CHECK(e.create_time == was_queued.create_time);
  auto after = past;
  after.apply(e);
  CHECK(after.state.status == drink_status::payment_approved);
  after.when(put_back_drink{}).then_nothing();
  CHECK(only<receipted>(after.when(receipt_drink{})).order_id == 11);
}

TEST_CASE("drink: given it was finished by mistake, when reopened, then it is being made, and still needs a manager's refund") {
  const auto past = drinks::of(was_queued, was_receipted, was_finished);
  const auto after = past.followed_by(only<reopened>(past.when(reopen_drink{})));
  after.when(finish_drink{}).then(was_finished);
  after.when(reopen_drink{}).then_rejected(rejection_kind::conflict);
  after.followed_by(was_put_back).when(confirm_unmade{}).then_rejected(rejection_kind::conflict);
  CHECK(after.when(confirm_made{}).ok());
}

TEST_CASE("drink: given only ready-made lines, then it is handed over at the counter, and ready if it was paid online") {
  const line cookie{.is_ready_made = true};
  const auto sold = [](const line_list& all, payment_method by) {
    return only<drink_ordered>(drinks{}.when(compose<make_drink>(brew, lines{all}, tender{by})));
  };
  CHECK(sold({cookie}, payment_method::cash).status == drink_status::handed_over);
  CHECK(sold({cookie, line{}}, payment_method::cash).status == drink_status::payment_approved);
  const auto online = sold({cookie}, payment_method::provider);
  CHECK(online.status == drink_status::made);
  drinks::of(online).when(reopen_drink{}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("drink: given a made drink, when handed over, then nothing is left to do with it") {
  const auto past = drinks::of(was_queued, was_receipted, was_finished);
  const auto e = only<handed_over>(past.when(hand_over_drink{}));
  auto after = past;
  after.apply(e);
  CHECK(after.state.status == drink_status::handed_over);
  after.when(hand_over_drink{}).then_nothing();
  after.when(receipt_drink{}).then_rejected(rejection_kind::conflict);
  after.when(finish_drink{}).then_rejected(rejection_kind::conflict);
  after.when(put_back_drink{}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("drink: every other step of the barista is rejected with a sentence") {
  drinks::of(was_queued, was_receipted, was_finished).when(put_back_drink{}).then_rejected(rejection_kind::conflict);
  drinks::of(was_queued, was_stopped).when(put_back_drink{}).then_rejected(rejection_kind::conflict);
  drinks{}.when(put_back_drink{}).then_rejected(rejection_kind::not_found);
  for (const auto& past : {drinks::of(was_queued), drinks::of(was_queued, was_receipted), drinks::of(was_queued, was_stopped)})
    past.when(hand_over_drink{}).then_rejected(rejection_kind::conflict);
  drinks{}.when(hand_over_drink{}).then_rejected(rejection_kind::not_found);
  drinks::of(was_queued).when(finish_drink{}).then_rejected(rejection_kind::conflict);
  drinks::of(was_queued, was_receipted, was_finished).when(receipt_drink{}).then_rejected(rejection_kind::conflict);
  drinks::of(was_queued, was_stopped).when(receipt_drink{}).then_rejected(rejection_kind::conflict);
  drinks::of(was_queued, was_stopped).when(finish_drink{}).then_rejected(rejection_kind::conflict);
  drinks{}.when(receipt_drink{}).then_rejected(rejection_kind::not_found);
  drinks{}.when(finish_drink{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE("drink: given it is finished while its order is voided, then it is canceled, and the till unlists it only once") {
  const auto begun = drinks::of(was_queued, was_receipted);
  CHECK(policy_command_names(declare(), only<drink_voided>(begun.when(void_drink{}))) == std::vector<std::string>{"unlist_open_order"});
  const auto late = only<drink_voided>(begun.followed_by(was_finished).when(void_drink{}));
  CHECK(late.status == drink_status::drink_canceled);
  CHECK(policy_command_names(declare(), late).empty());
}

}  // namespace cafe::drink_test
