// Each assertion on a decision passes if it matches, and otherwise reports the difference.
#include <crema/testing/given_when_then.hpp>

#include <catch2/catch.hpp>

#include "tests/testkit/box_office.hpp"

namespace crema::box_office::given_when_then_test {

using namespace crema::testing;
using Catch::Contains;

namespace {

const place two_seats{booking{{{7, {100, "EUR"}}, {8, {150, "EUR"}}}, "Ann"}};
const auto was_placed = compose<placed>(two_seats, total{250}, status{order_status::held});
const auto was_confirmed = compose<confirmed>(status{order_status::confirmed});
const auto was_expired = compose<expired>(total{250}, status{order_status::expired});

aggregate_fixture<order> no_order() { return aggregate_fixture<order>().with_settings(defaults_of(declare())); }

}  // namespace

TEST_CASE("kit: given a decision, when it is what the test expects, then each check passes") {
  no_order().when(two_seats).then_asks(charge{250});
  no_order().with(charged{250}).when(two_seats).then(was_placed).and_after(hold_time, expire{}).and_answers(was_placed);
  const auto held = no_order().followed_by(was_placed);
  held.when(confirm{}).then({was_confirmed});
  held.followed_by(was_confirmed).when(confirm{}).then_nothing();
  held.followed_by(was_expired).when(confirm{}).then_rejected(rejection_kind::conflict);
  CHECK(only<expired>(held.when(expire{})).total == 250);
  CHECK(policy_command_names(declare(), was_expired) == std::vector<std::string>{"refund"});
  CHECK(projection<takings>(declare(), "taking").apply(was_placed).apply(was_placed).row(1).total == 500);
}

TEST_CASE("kit: given an event that differs deep in a list, then the failure names the line of the test and the path of the field") {
  auto other = was_placed;
  other.seats[1].price.amount = 151;
  const auto decided = no_order().with(charged{250}).when(two_seats);
  CHECK_THROWS_WITH(decided.then(other), Contains("given_when_then_test.cpp:" + std::to_string(__LINE__) + ": "));
  CHECK_THROWS_WITH(decided.then(other), Contains("seats[1].price.amount is 150, not 151") &&
                                             Contains(R"("seats":[{"number":7,"price":{"amount":100,"currency":"EUR"}},)"));
}

TEST_CASE("kit: given a decision of another kind, then each check fails and shows the decision") {
  const auto asks = no_order().when(two_seats), records = no_order().with(charged{250}).when(two_seats);
  const auto rejects = no_order().when(confirm{});
  CHECK_THROWS_WITH(asks.then(was_placed), Contains(R"(asks charge {"total":250})"));
  CHECK_THROWS_WITH(asks.then_asks(charge{1}), Contains("total is 250, not 1"));
  CHECK_THROWS_AS(asks.then_nothing(), failure);
  CHECK_THROWS_AS(records.then({was_placed, was_confirmed}), failure);
  CHECK_THROWS_AS(records.and_after(hold_time * 2, expire{}), failure);
  CHECK_THROWS_AS(records.and_answers(was_confirmed), failure);
  CHECK_THROWS_AS(records.then_rejected(rejection_kind::conflict), failure);
  CHECK_THROWS_WITH(only<placed>(records), Contains("sends expire {}"));
  CHECK_THROWS_AS(only_ask(records), failure);
  CHECK_THROWS_WITH(rejects.then(was_confirmed), Contains("is rejected as not found: There is no such order."));
  CHECK_THROWS_AS(rejects.then_rejected(rejection_kind::conflict), failure);
  CHECK_THROWS_AS(rejects.then_rejected(rejection_kind::not_found, "buyer"), failure);
  CHECK_THROWS_WITH(projection<takings>(declare(), "taking").apply(was_expired), Contains("does not handle Expired"));
}

TEST_CASE("kit: given tests without a framework, then the exit code is 0 only if one ran and none failed") {
  const auto exit_code = [](const char* filter) {
    const char* const argv[] = {"tests", filter};
    return run_tests(2, argv, {{"a good one", [] { expect_equal(2, 2); }}, {"a bad one", [] { expect_equal("a", "b"); }}});
  };
  CHECK(exit_code("good") == 0);
  CHECK(exit_code("one") == 1);
  CHECK(exit_code("neither") == 1);
}

}  // namespace crema::box_office::given_when_then_test
