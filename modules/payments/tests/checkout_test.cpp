#include <algorithm>
#include <catch2/catch.hpp>
#include <functional>

#include "modules/payments/limits.hpp"
#include "modules/payments/tests/a_checkout.hpp"

namespace crema::payments::test {
namespace {

using namespace std::chrono_literals;

TEST_CASE("checkout: when opened, then it calls the chosen provider under a random reference, and sets its expiry") {
  a_checkout c("toss");
  c.last.and_after("expiry", 15min, expire_checkout{});
  CHECK(c.last->calls.at(0).service == "toss");
  CHECK(c.called<create_session>().reference == own_reference);
  CHECK(c.hear(from::create, is::open) == "CheckoutOpened");
  c.last.and_after("poll", 60s, poll_checkout{});
  CHECK(c.s.page_url == "https://pay/cs_1");

  c.settings["payment.provider"] = "stripe";
  CHECK(c.tell(poll_checkout{}) == "fetch_payment_session");
  CHECK(c.last->calls.at(0).service == "toss");
  CHECK(a_checkout("none").events.empty());
}

TEST_CASE("checkout: amounts at the edges of each provider's limits") {
  const std::tuple<const char*, money, bool> rows[] = {{"toss", {99, "KRW"}, false},
                                                       {"toss", {100, "KRW"}, true},
                                                       {"toss", {999'999'999, "KRW"}, true},
                                                       {"toss", {1'000'000'000, "KRW"}, false},
                                                       {"toss", {500, "USD"}, false},
                                                       {"stripe", {49, "USD"}, false},
                                                       {"stripe", {50, "USD"}, true},
                                                       {"stripe", {999'999'999'999, "KRW"}, true},
                                                       {"stripe", {1'000'000'000'000, "KRW"}, false},
                                                       {"stripe", {9'999'999'999, "ISK"}, true},
                                                       {"stripe", {10'000'000'000, "ISK"}, false},
                                                       {"stripe", {500'000, "MGA"}, true},
                                                       {"stripe", {500'050, "MGA"}, false},
                                                       {"stripe", {1250, "KWD"}, true},
                                                       {"stripe", {1255, "KWD"}, false},
                                                       {"stripe", {0, "UGX"}, false},
                                                       {"stripe", {500, "XXX"}, false}};
  for (const auto& [provider_name, amount, is_taken] : rows) {
    CAPTURE(provider_name, to_text(amount));
    running<checkout> c(provider_name);
    c.tell(compose<open_checkout>(price{amount}, description{}));
    CHECK(c.last.ok() == is_taken);
    const testing::decision asked = ask_for_payment(given{.settings = &c.settings}, amount, "Tea", "amt");
    if (is_taken)
      asked.then_asks(compose<open_checkout>(price{amount}, description{"Tea"}));
    else
      asked.then_rejected(rejection_kind::invalid, "amt");
  }
}

TEST_CASE("checkout: a payment counts once, and ends both timers") {
  auto c = open_one();
  CHECK(c.hear(from::webhook, is::paid) == "CheckoutPaid");
  c.last.and_cancels_timer("expiry").and_cancels_timer("poll");
  for (const auto state : {is::paid, is::open, is::expired, is::declined}) CHECK(c.hear(from::webhook, state).empty());
}

TEST_CASE("checkout: at its expiry it asks the provider first, so a lost webhook strands no money") {
  auto c = open_one();
  CHECK(c.tell(expire_checkout{}) == "CheckoutExpiryBegan close_payment_session");
  SECTION("paid") { CHECK(c.hear(from::close, is::paid) == "CheckoutPaid"); }
  SECTION("unpaid") {
    CHECK(c.hear(from::close, is::expired) == "PaymentSessionEnded CheckoutClosed");
    CHECK(c.s.status == checkout_status::expired);
    c.last.and_cancels_timer("poll");
  }
  SECTION("the money is still on its way, and is refunded when it comes") {
    CHECK(c.hear(from::close, is::processing) == "CheckoutClosed");
    c.last.and_after("poll", 60s, poll_checkout{});
    CHECK(c.hear(from::fetch, is::paid) == "CheckoutPaidLate RefundRequested fetch_refunds");
    CHECK(c.answer_check() == "RefundSent create_refund");
    CHECK(c.called<create_refund>().refund.amount == 4500);
    CHECK(c.s.status == checkout_status::expired);
  }
}

TEST_CASE("checkout: a session that is created after a cancel is closed, and its page is never shown") {
  a_checkout c;
  CHECK(c.tell(cancel_checkout{}) == "CheckoutClosed");
  CHECK(c.hear(from::create, is::open) == "PaymentSessionNoted close_payment_session");
  CHECK(c.s.page_url.empty());
}

TEST_CASE("checkout: a rejected creation fails it, and an unknown one does not") {
  a_checkout c;
  auto told = c.about(from::create, is::unstated, "");
  told.is_unknown = GENERATE(true, false);
  CHECK(c.hear(told) == (told.is_unknown ? "PaymentResultUnknown" : "CheckoutClosed"));
  CHECK(c.s.status == (told.is_unknown ? checkout_status::opening : checkout_status::failed));
}

TEST_CASE("checkout: a decline leaves it open with a new session, up to the limit") {
  auto c = open_one("toss");
  for (std::int64_t n = 1; n < sessions_max; ++n) {
    const auto session = "cs_" + std::to_string(n);
    CHECK(c.hear(from::fetch, is::declined, session) ==
          std::string(n == 1 ? "PaymentDeclined " : "") + "PaymentSessionEnded PaymentSessionRequested create_payment_session");
    CHECK(c.hear(from::fetch, is::declined, session).empty());
    CHECK(c.hear(from::create, is::open, "cs_" + std::to_string(n + 1)) == "CheckoutOpened");
  }
  CHECK(c.hear(from::fetch, is::declined, "cs_10") == "PaymentSessionEnded CheckoutClosed");
  CHECK(c.s.failure == payment_failure::declined);
}

TEST_CASE("checkout: after an unknown creation it requests another session, with growing pauses, up to the limit") {
  a_checkout c;
  auto told = c.about(from::create, is::unstated, "");
  told.is_unknown = true;
  for (std::int64_t n = 1; n < sessions_max; ++n) {
    CHECK(c.hear(told) == "PaymentResultUnknown");
    CHECK(c.last->timers.at(0).after == 125ms * (1 << n));
    CHECK(c.tell(renew_session{}) == "PaymentSessionRequested create_payment_session");
  }
  CHECK(c.hear(told) == "PaymentResultUnknown CheckoutClosed");
  CHECK(c.s.failure == payment_failure::unavailable);
  CHECK(c.tell(renew_session{}).empty());
}

TEST_CASE("checkout: the customer's return confirms only the open session, for its price") {
  auto c = open_one("toss");
  const auto come_back = [&](const char* session, const money& amount) {
    return c.tell(compose<note_authorized>(reference{own_reference}, session_id{session}, price{amount}));
  };
  const std::string confirms = "PaymentHintFollowed PaymentConfirmRequested confirm_payment_session";
  CHECK(come_back("cs_other", won_4500).empty());
  CHECK(come_back("cs_1", {100, "KRW"}) == "PaymentHintFollowed");
  CHECK(come_back("cs_1", won_4500) == confirms);
  CHECK(come_back("cs_1", won_4500).empty());
  CHECK(c.tell(compose<note_declined>(reference{own_reference}, attempt{1}, reason{})).empty());  // money may be moving
  CHECK(c.hear(from::confirm, is::open) == "PaymentConfirmRejected");
  CHECK(come_back("cs_1", won_4500) == confirms);
  c = open_one("stripe");
  CHECK(come_back("cs_1", won_4500) == "rejected");
}

TEST_CASE("checkout: a return with a decline ends only the session that it comes from") {
  auto c = open_one("toss");
  const auto declined = compose<note_declined>(reference{own_reference}, attempt{1}, reason{"REJECT_CARD_COMPANY"});
  CHECK(c.tell(declined) == "PaymentHintFollowed PaymentDeclined PaymentSessionEnded PaymentSessionRequested create_payment_session");
  c.hear(from::create, is::open, "cs_2");
  CHECK(c.tell(declined).empty());
}

TEST_CASE("checkout: a payment from a session that it did not open does not pay it") {
  auto c = open_one();
  CHECK_THAT(c.hear(from::webhook, is::paid, "cs_other"), Catch::Contains("PaymentUnmatched"));
  CHECK(c.s.status == checkout_status::open);
}

TEST_CASE("checkout: test money is neither compared nor refunded with a live key") {
  auto c = paid_one();
  c.settings["payment.mode"] = "live";
  CHECK(c.s.mode == payment_mode::test);
  CHECK(c.refund(1) == "rejected");
  c.tell(c.audit());
  CHECK(c.last->calls.empty());
  c.tell(cancel_checkout{});
  CHECK(c.last->calls.empty());
  CHECK(c.s.refunds.empty());
}

TEST_CASE("checkout: a refund's tax-free part is as requested, within what is left of each part") {
  auto c = paid_one();
  c.s.tax_free = 2000;
  const std::tuple<int, int, int> rows[] = {{500, 500, 500}, {1500, 500, 0}, {3500, 500, 500}, {4500, 4500, 1000}};
  for (const auto& [due, exempt, expected] : rows) {
    c.tell(compose<refund_checkout_up_to>(refund_due{due}, tax_free_due{exempt}));
    CHECK(c.s.refunds.back().tax_free == expected);
  }
}

TEST_CASE("checkout: only an open checkout confirms, once, and only for its own price") {
  auto c = open_one("toss");
  auto told = c.about(from::fetch, is::authorized);
  SECTION("open") {
    CHECK(c.hear(told) == "PaymentConfirmRequested confirm_payment_session");
    CHECK(c.called<confirm_session>().price == won_4500);
  }
  SECTION("canceled") { c.tell(cancel_checkout{}); }
  SECTION("expiring") { c.tell(expire_checkout{}); }
  SECTION("another price") { told.price.amount = 100; }
  CHECK(c.hear(told).empty());
}

TEST_CASE("checkout: a window at Toss whose closing had no result is closed again, so that polling ends") {
  auto c = open_one("toss");
  c.tell(cancel_checkout{});
  c.hear(from::close, is::unstated);
  CHECK(c.tell(poll_checkout{}) == "close_payment_session");
}

TEST_CASE("checkout: hints need the reference, and are bounded") {
  auto c = open_one("toss");
  CHECK(c.hint("11-" + testing::random_token(9)) == "rejected");
  for (std::int64_t n = 0; n < hints_max; ++n) CHECK(c.hint() == "PaymentHintFollowed fetch_payment_session");
  CHECK(c.hint().empty());
  CHECK(paid_one().hint().empty());
  CHECK(paid_one().hint(own_reference, true) == "PaymentHintFollowed fetch_refunds");
}

TEST_CASE("checkout: an unrelated payment is never accepted as its own") {
  auto c = open_one();
  auto told = c.about(from::webhook, is::paid);
  SECTION("a webhook for a lost checkout is passed on, unless it is harmless") {
    told.reference = "11-" + testing::random_token(9);
    CHECK(c.hear(told) == "PaymentUnmatched");
    told.state = is::expired;
    CHECK(c.hear(told).empty());
  }
  SECTION("a list passes it on, also where there is no checkout") {
    told.source = from::list;
    running<checkout> none;
    CHECK(none.tell(compose<note_statement>(statement{told})) == "PaymentUnmatched");
    CHECK(!none.exists);
    CHECK(testing::policy_commands(declared(), none.events.back()).at(0).to == unmatched_id(told));
  }
  SECTION("another amount") {
    told.price.amount = 4400;
    CHECK(c.hear(told) == "PaymentUnmatched PaymentSessionEnded CheckoutClosed");
  }
  SECTION("another currency") {
    told.price.currency = "JPY";
    CHECK(c.hear(told) == "PaymentUnmatched PaymentSessionEnded CheckoutClosed");
  }
  SECTION("a second payment") {
    c.hear(told);
    CHECK(c.hear(from::webhook, is::paid, "cs_0") == "PaymentUnmatched");
  }
}

TEST_CASE("checkout: refunds never exceed the payment") {
  CHECK(open_one().refund({}) == "rejected");
  auto c = paid_one();
  CHECK(c.refund(1500) == "RefundRequested TakingsAdjusted fetch_refunds");
  c.answer_check();
  c.refund(3001);
  c.last.then_rejected(rejection_kind::invalid, "amount");
  CHECK(c.tell(cancel_checkout{}) == "PaymentRevoked RefundRequested TakingsAdjusted fetch_refunds");
  CHECK(c.answer_check() == "RefundSent create_refund");
  CHECK(c.called<create_refund>().refund.amount == 3000);
  CHECK(c.tell(cancel_checkout{}).empty());
  CHECK(c.refund(1) == "rejected");
}

TEST_CASE("checkout: partial refunds leave room for the last one") {
  auto c = paid_one();
  for (std::size_t n = 0; n < requested_refunds_max; ++n) REQUIRE(c.refund(1) != "rejected");
  CHECK(c.refund(1) == "rejected");
  CHECK(c.refund({}) == "RefundRequested CheckoutRefunded TakingsAdjusted fetch_refunds");
}

TEST_CASE("checkout: a refund that fails after it succeeded stays due until a manager acts") {
  auto c = paid_one();
  c.tell(cancel_checkout{});
  CHECK(c.hear(from::refund, refund_status::pending) == "RefundUnsettled");
  CHECK(c.tell(poll_checkout{}) == "fetch_refunds");
  CHECK(c.hear(from::webhook, refund_status::succeeded) == "RefundSucceeded");
  CHECK(c.items().empty());
  CHECK(c.hear(from::webhook, refund_status::failed) == "RefundFailed fetch_disputes");
  CHECK(c.hear(from::webhook, refund_status::succeeded).empty());
  CHECK(c.tell(cancel_checkout{}).empty());
  CHECK(c.s.refund_state == refund_summary::failed);
  CHECK(c.s.refunded == 0);

  CHECK(c.items() == "RefundDue 4500");
  SECTION("sent again") {
    c.resolve(item_kind::refund_due, item_resolution::refund);
    CHECK(c.answer_check() == "RefundSent create_refund");
    CHECK(c.s.refunds.at(1).key != c.s.refunds.at(0).key);
    c.hear(from::refund, refund_status::succeeded, "re_2");
  }
  SECTION("waived") { CHECK(c.resolve(item_kind::refund_due, item_resolution::waive) == "OpenItemResolved RefundWaived TakingsAdjusted"); }
  CHECK(c.is_green());
  CHECK(c.s.refund_state == refund_summary::succeeded);
}

TEST_CASE("checkout: given a restore that lost the retry of a failed refund, then a second retry is held") {
  auto c = paid_one();
  c.refund(300);
  c.answer_check();
  c.hear(from::refund, refund_status::failed);
  c.resolve(item_kind::refund_due, item_resolution::refund);
  CHECK(c.hear_all_refunds(from::check, {{"lost", "re_2", 300, refund_status::succeeded}}) == "RefundSucceeded RefundHeld");
  CHECK(c.s.refund_due == 300);
}

TEST_CASE("checkout: given a restore to before a refund was sent, then the check finds it") {
  auto c = paid_one();
  c.refund(300);
  CHECK(c.hear(from::check, refund_status::succeeded) == "RefundSucceeded");
  CHECK(c.is_green());
}

TEST_CASE("checkout: given a check whose result has waited for longer than payment.pollMs, then the refund is checked again") {
  auto c = paid_one();
  c.refund(300);
  auto check = c.about(from::check, is::unstated);
  check.responded_at = c.now;
  SECTION("at the limit") {
    c.now.ms += 60'000;
    CHECK(c.hear(check) == "RefundSent create_refund");
  }
  SECTION("beyond the limit, or after the clock was set back") {
    c.now.ms += GENERATE(60'001, -60'001);
    CHECK(c.hear(check) == "fetch_refunds");
    CHECK(c.answer_check() == "RefundSent create_refund");
  }
}

TEST_CASE("checkout: an unknown refund is neither failed nor repeated while the provider may still make it") {
  auto c = paid_one();
  c.refund({});
  c.hear(from::refund, refund_status::unknown, "");
  c.now.ms += 24 * 3'600'000 - 1;
  CHECK(c.hear_all_refunds(from::fetch, {}).empty());
  CHECK(c.s.refund_state == refund_summary::unknown);
  CHECK(c.items().empty());
  ++c.now.ms;
  CHECK(c.hear_all_refunds(from::fetch, {}) == "RefundFailed fetch_disputes");
  CHECK(c.hear(from::webhook, refund_status::succeeded) == "RefundSucceeded");
  CHECK(outstanding(c.s) == 0);
}

TEST_CASE("checkout: a refund that is rejected because the provider has made one already is not shown as owed") {
  auto c = paid_one();
  c.tell(cancel_checkout{});
  CHECK(c.hear(from::refund, refund_status::failed, "") == "RefundFailed fetch_refunds fetch_disputes");
  CHECK(c.hear_all_refunds(from::fetch, {{"", "re_9", 4500, refund_status::succeeded}}) == "RefundSucceeded");
  CHECK(c.s.refund_state == refund_summary::held);
  CHECK(refund_balance_of(c.s).failed.amount == 0);
}

TEST_CASE("checkout: a refund that overtakes its payment makes it fetch both") {
  auto c = open_one();
  CHECK(c.hear(c.about_refund(from::webhook, {.amount = 4500}, refund_status::succeeded, "re_9")) == "fetch_payment_session fetch_refunds");
}

TEST_CASE("checkout: in every order, with every step twice, a payment is either accepted or refunded, and never both") {
  const std::function<void(a_checkout&)> steps[] = {
      [](auto& c) { c.hear(from::create, is::open); },      [](auto& c) { c.hear(from::webhook, is::paid); },
      [](auto& c) { c.hear(from::fetch, is::processing); }, [](auto& c) { c.hear(from::close, is::expired); },
      [](auto& c) { c.tell(expire_checkout{}); },           [](auto& c) { c.tell(cancel_checkout{}); }};
  const auto fresh = open_one();
  for (const bool cancels : {false, true}) {
    std::vector<std::size_t> order{0, 1, 2, 3, 4};
    if (cancels) order.push_back(5);
    do {
      auto c = fresh;
      for (int round = 0; round < 2; ++round)
        for (const auto at : order) steps[at](c);
      const auto count = [&](std::string_view name) { return std::ranges::count(c.events, name, [](auto& e) { return e.type().name; }); };
      CAPTURE(order);
      REQUIRE(count("CheckoutPaid") + count("CheckoutClosed") == 1);
      REQUIRE(count("CheckoutPaid") + count("CheckoutPaidLate") == 1);
      REQUIRE(c.s.committed() == (count("CheckoutPaid") == 1 && !cancels ? 0 : 4500));
    } while (std::ranges::next_permutation(order).found);
  }
}

}  // namespace
}  // namespace crema::payments::test
