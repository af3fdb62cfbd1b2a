// The till's business day under closings, wrong clocks and a change of currency.
#include "till.hpp"

#include <crema/testing/given_when_then.hpp>
#include "catch.hpp"
#include "samples.hpp"

namespace cafe::till_test {

using namespace crema::testing;

namespace {

constexpr calendar_date today{20210225}, tomorrow{20210226}, next_month{20210327};

struct test_till {
  aggregate_fixture<till> past = aggregate_fixture<till>{}.with_reference(dal);
  std::vector<day_closed> closings;
  receipt last;

  test_till() { run(compose<prepare_till>(dal)); }

  void set_clock(std::int64_t days_ahead) { past = past.at({default_time.ms + days_ahead * 86'400'000}); }
  void run(const auto& c) {
    const decision decided = past.when(c);
    INFO(to_string(decided));
    REQUIRE(decided.ok());
    for (const value& e : decided->events) {
      if (const auto* closed = e.as<day_closed>()) past.apply(closings.emplace_back(*closed));
      if (const auto* opened = e.as<day_opened>()) past.apply(*opened);
      if (const auto* issued = e.as<receipt_issued>()) {
        past.apply(*issued);
        last = issued->issued;
      }
    }
  }
  /// Sells for cash. Returns the day and the pickup number.
  std::string sell(const money& m = krw(500)) {
    run(compose<issue_receipt>(issue_receipt{}, lines{with_tax({{.qty = 1, .amt = m}})}, tender{payment_method::cash}, order_count{1}));
    return std::to_string(last.day.yyyymmdd) + " #" + std::to_string(last.pickup_number);
  }
};

close_day closing_of(calendar_date day) { return compose<close_day>(day_to_close{day}, cash_count{krw(500)}, language{}); }
correct_day back_to(calendar_date day) { return compose<correct_day>(day_correction{day, "Wrong clock"}, language{}); }

}  // namespace

TEST_CASE("till: given an early closing, then later sales keep the day and its pickup numbers, and get a closing of their own") {
  test_till t;
  t.sell();
  t.run(closing_of(today));
  t.past.when(closing_of(today)).then_rejected(rejection_kind::conflict, "day");
  t.run(compose<prepare_till>(dal));
  CHECK(t.sell() == "20210225 #2");
  t.run(closing_of(today));
  CHECK((t.closings.at(1).first_receipt == 2 && t.closings.at(1).cash_difference == krw(0)));
  t.set_clock(1);
  CHECK(only<drawer_counted>(t.past.when(compose<count_drawer>(cash_count{krw(0)}))).count.day == tomorrow);
  CHECK(t.sell() == "20210226 #1");
  CHECK(t.closings.size() == 2);
}

TEST_CASE("till: given a clock that was a month ahead, then it returns to today with its numbers and its cash") {
  test_till t;
  t.sell();
  t.sell();
  t.set_clock(30);
  CHECK(t.sell() == "20210327 #1");
  t.past.when(back_to(today)).then_rejected(rejection_kind::conflict, "day");
  t.set_clock(0);
  t.past.when(closing_of(next_month)).then_rejected(rejection_kind::conflict, "day");
  if (GENERATE(false, true)) t.run(back_to(today));
  CHECK(t.sell() == "20210225 #3");
  CHECK(t.past.state.cash_expected == krw(2000));
  CHECK((t.closings.at(1).day == next_month && t.closings.at(1).corrected_to == today));
}

TEST_CASE("till: given a clock that jumped several times, then it remembers the cash of the latest days") {
  test_till t;
  t.sell();
  const auto jumps = std::int64_t{days_left_max} + GENERATE(0, 1);
  for (std::int64_t n = 1; n <= jumps; ++n) {
    t.set_clock(30 * n);
    t.sell();
  }
  t.set_clock(0);
  t.run(back_to(today));
  CHECK(t.past.state.cash_expected == krw(500 * (days_left_max + 1)));
}

TEST_CASE("till: given a wrong day that followed the open one, or that a manager has closed, then only a manager takes it back") {
  test_till t;
  t.sell();
  const bool is_closed = GENERATE(false, true);
  t.set_clock(is_closed ? 30 : 1);
  t.sell();
  if (is_closed) t.run(closing_of(next_month));
  t.set_clock(0);
  CHECK(t.sell() == (is_closed ? "20210327 #2" : "20210226 #2"));
  t.run(back_to(today));
  CHECK((t.closings.back().corrected_to == today && t.closings.back().note == "Wrong clock"));
  t.past.when(back_to(today)).then_rejected(rejection_kind::conflict, "day");
  CHECK(t.sell() == "20210225 #3");
  CHECK(t.past.state.cash_expected == krw(is_closed ? 1000 : 2000));
}

TEST_CASE("till: given sales, then a new float replaces the day's, and other changes of the shop leave it") {
  test_till t;
  t.sell();
  const auto setup = compose<prepare_till>(dal, starting_cash{krw(9000)});
  t.past.when(setup).then_nothing();
  t.past.apply(only<float_changed>(t.past.when(compose<prepare_till>(setup, has_new_float{true}))));
  CHECK((t.past.state.cash_float == krw(9000) && t.past.state.cash_expected == krw(9500)));
}

TEST_CASE("till: given a clock that falls behind, then sales stay on the open day") {
  test_till t;
  t.sell();
  t.set_clock(-30);
  CHECK(t.sell() == "20210225 #2");
}

TEST_CASE("till: given a clock that falls behind after a holiday, then sales stay on the open day") {
  test_till t;
  t.sell();
  t.set_clock(30);
  t.sell();
  t.set_clock(-1);
  CHECK(t.sell() == "20210327 #2");
}

TEST_CASE("till: given sales that raced with a change of the currency, then each currency gets its own closing on the same day") {
  test_till t;
  CHECK(t.sell({350, "EUR"}) == "20210225 #1");
  CHECK(t.sell() == "20210225 #2");
  CHECK(t.closings.at(0).cash_expected == money{350, "EUR"});
  CHECK(t.past.state.cash_expected == krw(500));
  t.sell({350, "EUR"});
  t.run(compose<close_day>(closing_of(today), cash_count{{350, "EUR"}}));
  CHECK(t.past.state.cash_expected == krw(0));
}

}  // namespace cafe::till_test
