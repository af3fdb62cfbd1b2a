#include <algorithm>
#include <catch2/catch.hpp>
#include <functional>

#include "modules/payments/limits.hpp"
#include "modules/payments/reconciliation.hpp"
#include "modules/payments/tests/harness.hpp"
#include "modules/payments/unmatched_payment.hpp"

namespace crema::payments::test {
namespace {

using namespace std::chrono_literals;
using from = statement_source;
using is = session_state;

struct a_checkout : running<checkout> {
  explicit a_checkout(const std::string& provider_name = "stripe") : running(provider_name) {
    tell(compose<open_checkout>(price{won_4500}, description{"Tea"}));
  }
  provider_statement about(from source, is state, const std::string& session = "cs_1") const {
    return {source, s.provider, own_reference,           session, state == is::paid ? "pi_" + session : "",
            state,  won_4500,   "https://pay/" + session};
  }
  provider_statement about_refund(from source, refund_entry entry, refund_status status, const std::string& id) const {
    entry.status = status;
    entry.provider_id = id;
    return {.source = source, .provider = s.provider, .reference = own_reference, .payment_id = "pi_cs_1", .refunds = {entry}};
  }
  std::string hear(const provider_statement& told) { return tell(compose<note_statement>(statement{told})); }
  std::string hear(from source, is state, const std::string& session = "cs_1") { return hear(about(source, state, session)); }
  std::string hear(from source, refund_status status, const std::string& id = "re_1") {
    return hear(about_refund(source, s.refunds.back(), status, id));
  }
  std::string hear_all_refunds(from source, std::vector<refund_entry> all) {
    return hear({.source = source, .provider = s.provider, .reference = own_reference, .refunds = all, .coverage = refund_coverage::all});
  }
  std::string refund(std::optional<std::int64_t> amount) { return tell(compose<refund_checkout>(refund_amount{amount})); }
  std::string hint(const std::string& named = own_reference, bool of_refund = false) {
    return tell(compose<follow_hint>(reference{named}, is_about_refund{of_refund}));
  }
};

a_checkout open_one(const std::string& provider_name = "stripe") {
  a_checkout c(provider_name);
  c.hear(from::create, is::open);
  return c;
}

a_checkout paid_one() {
  auto c = open_one();
  c.hear(from::webhook, is::paid);
  return c;
}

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
                                                       {"stripe", {99'999'999, "KRW"}, true},
                                                       {"stripe", {100'000'000, "KRW"}, false},
                                                       {"stripe", {999'999, "ISK"}, true},
                                                       {"stripe", {1'000'000, "ISK"}, false},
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
      asked.then_asks(compose<open_checkout>(price{amount}, description{"Tea"}), void_checkout{});
    else
      asked.then_rejected(rejection_kind::invalid, "amt");
  }
}

TEST_CASE("checkout: given a voided one, then its number can be used again") {
  a_checkout c;
  CHECK(c.tell(void_checkout{}) == "CheckoutVoided");
  CHECK(c.tell(void_checkout{}).empty());
  CHECK(c.tell(cancel_checkout{}).empty());
  CHECK(c.tell(compose<open_checkout>(price{won_4500}, description{})) == "CheckoutRequested create_payment_session");
  CHECK(c.s.reference != own_reference);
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
    CHECK(c.hear(from::fetch, is::paid) == "CheckoutPaidLate RefundRequested create_refund");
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
    CHECK(c.hear(from::fetch, is::declined, session) == "PaymentSessionEnded create_payment_session");
    CHECK(c.hear(from::fetch, is::declined, session).empty());
    CHECK(c.hear(from::create, is::open, "cs_" + std::to_string(n + 1)) == "CheckoutOpened");
  }
  CHECK(c.hear(from::fetch, is::declined, "cs_10") == "PaymentSessionEnded CheckoutClosed");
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

TEST_CASE("checkout: hints need the reference, and are bounded") {
  auto c = open_one("toss");
  CHECK(c.hint("11-" + testing::random_token(9)) == "refused");
  for (std::int64_t n = 0; n < hints_max; ++n) CHECK(c.hint() == "PaymentHintFollowed fetch_payment_session");
  CHECK(c.hint().empty());
  CHECK(paid_one().hint().empty());
  CHECK(paid_one().hint(own_reference, true) == "PaymentHintFollowed fetch_refunds");
}

TEST_CASE("checkout: an unrelated payment is never accepted as its own") {
  auto c = open_one();
  auto told = c.about(from::webhook, is::paid);
  SECTION("a webhook for a lost checkout is a dead letter, unless it is harmless") {
    told.reference = "11-" + testing::random_token(9);
    CHECK(c.hear(told) == "refused");
    told.state = is::expired;
    CHECK(c.hear(told).empty());
  }
  SECTION("a list passes it on, also where there is no checkout") {
    told.source = from::list;
    running<checkout> none;
    CHECK(none.tell(compose<note_statement>(statement{told})) == "PaymentUnmatched");
    CHECK(!none.exists);
    CHECK(testing::policy_commands(declared(), none.events.back()).at(0).to == unmatched_number(told));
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
    CHECK(c.hear(from::webhook, is::paid, "cs_0") == "CheckoutPaid close_payment_session");
    CHECK(c.hear(told) == "PaymentUnmatched");
  }
}

TEST_CASE("checkout: refunds never exceed the payment") {
  CHECK(open_one().refund({}) == "refused");
  auto c = paid_one();
  CHECK(c.refund(1500) == "RefundRequested create_refund");
  c.refund(3001);
  c.last.then_rejected(rejection_kind::invalid, "amount");
  CHECK(c.tell(cancel_checkout{}) == "PaymentRevoked RefundRequested create_refund");
  CHECK(c.called<create_refund>().refund.amount == 3000);
  CHECK(c.tell(cancel_checkout{}).empty());
  CHECK(c.refund(1) == "refused");
}

TEST_CASE("checkout: partial refunds leave room for the last one") {
  auto c = paid_one();
  for (std::size_t n = 0; n < requested_refunds_max; ++n) REQUIRE(c.refund(1) != "refused");
  CHECK(c.refund(1) == "refused");
  CHECK(c.refund({}) == "RefundRequested create_refund");
}

TEST_CASE("checkout: a refund that fails after it succeeded stays due until a manager acts") {
  auto c = paid_one();
  c.tell(cancel_checkout{});
  CHECK(c.hear(from::refund, refund_status::pending) == "RefundUnsettled");
  CHECK(c.tell(poll_checkout{}) == "fetch_refunds");
  CHECK(c.hear(from::webhook, refund_status::succeeded) == "RefundSucceeded CheckoutRefunded");
  CHECK(c.tell(retry_refund{}) == "refused");
  CHECK(c.hear(from::webhook, refund_status::failed) == "RefundFailed");
  CHECK(c.hear(from::webhook, refund_status::succeeded).empty());
  CHECK(c.tell(cancel_checkout{}).empty());
  CHECK(c.s.refund_state == refund_summary::failed);
  CHECK(c.s.refunded == 0);

  c.hear_all_refunds(from::audit, c.s.refunds);
  CHECK(c.difference("provider-refunds") == 4500);
  SECTION("retried") {
    CHECK(c.tell(retry_refund{}) == "RefundRequested create_refund");
    CHECK(c.s.refunds.at(1).key != c.s.refunds.at(0).key);
    CHECK(c.hear(from::refund, refund_status::succeeded, "re_2") == "RefundSucceeded CheckoutRefunded fetch_refunds");
    CHECK(c.called<fetch_refunds>().source == from::audit);
  }
  SECTION("waived") { CHECK(c.tell(waive_refund{}) == "RefundWaived fetch_payment_session fetch_refunds"); }
  c.hear_all_refunds(from::audit, c.s.refunds);
  CHECK(c.difference("provider-refunds") == 0);
  CHECK(c.s.refund_state == refund_summary::succeeded);
}

TEST_CASE("checkout: given a restore that lost a refund's failure and its retry, then the amount is not due again") {
  auto c = paid_one();
  c.refund(300);
  c.hear(from::refund, refund_status::succeeded);
  auto first = c.s.refunds.at(0);
  const refund_entry second{"lost", "re_2", 300, refund_status::succeeded};
  CHECK(c.hear(c.about_refund(from::list, second, second.status, "re_2")) == "fetch_refunds");
  first.status = GENERATE(refund_status::failed, refund_status::succeeded);
  c.hear_all_refunds(from::audit, {second, first});
  CHECK(c.s.refund_due == (first.status == refund_status::failed ? 300 : 600));
  CHECK(c.tell(retry_refund{}) == "refused");
}

TEST_CASE("checkout: an unknown refund is neither failed nor repeated while the provider may still make it") {
  auto c = paid_one();
  c.refund({});
  c.hear(from::refund, refund_status::unknown, "");
  c.now.ms += 24 * 3'600'000 - 1;
  CHECK(c.hear_all_refunds(from::fetch, {}).empty());
  CHECK(c.s.refund_state == refund_summary::unknown);
  CHECK(c.tell(retry_refund{}) == "refused");
  ++c.now.ms;
  CHECK(c.hear_all_refunds(from::fetch, {}) == "RefundFailed");
  CHECK(c.hear(from::webhook, refund_status::succeeded) == "RefundSucceeded CheckoutRefunded");
  CHECK(outstanding(c.s) == 0);
}

TEST_CASE("checkout: a refund that is rejected because the provider has made one already leaves nothing due") {
  auto c = paid_one();
  c.tell(cancel_checkout{});
  CHECK(c.hear(from::refund, refund_status::failed, "") == "RefundFailed fetch_refunds");
  CHECK(c.hear_all_refunds(from::fetch, {{"", "re_9", 4500, refund_status::succeeded}}) == "RefundSucceeded CheckoutRefunded");
  CHECK(c.s.refund_state == refund_summary::succeeded);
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
  const a_checkout fresh;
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

TEST_CASE("comparison: a listed payment is recorded and accounted once") {
  auto c = open_one();
  CHECK(c.hear(from::list, is::paid) == "CheckoutPaid PaymentCompared");
  CHECK(c.hear(from::list, is::paid).empty());
  CHECK(c.hear(from::list, is::declined, "cs_0").empty());
  CHECK(c.s.comparison == comparison_status::equal);
  c.refund(500);
  CHECK(c.s.comparison == comparison_status::due);
}

TEST_CASE("comparison: a payment that the provider lacks, or has with another amount, is a difference until it agrees again") {
  auto c = paid_one();
  CHECK(c.tell(audit_checkout{}) == "fetch_payment_session");
  c.hear(from::audit, is::missing);
  CHECK(c.difference("provider-payments") == 4500);
  auto told = c.about(from::list, is::paid);
  told.price.amount = 4000;
  c.hear(told);
  CHECK(c.difference("provider-payments") == 500);
  CHECK(c.s.comparison == comparison_status::different);
  c.hear(from::audit, is::paid);
  CHECK(c.difference("provider-payments") == 0);
}

TEST_CASE("unmatched payment: it is a difference until it is refunded or accepted") {
  running<unmatched_payment> p;
  const auto hear = [&](const provider_statement& told) { return p.tell(compose<note_unmatched>(statement{told})); };
  const a_checkout lost;
  auto listed = lost.about(from::list, is::paid);
  CHECK(hear(listed) == "UnmatchedPaymentFound");
  CHECK(hear(listed).empty());
  hear(lost.about_refund(from::list, {.amount = 500}, refund_status::succeeded, "re_0"));
  CHECK(p.difference("unmatched-payments") == 4000);
  SECTION("refunded") {
    CHECK(p.tell(refund_unmatched{}) == "UnmatchedRefundChanged create_unmatched_refund");
    const auto sent = p.called<create_unmatched_refund>().refund;
    CHECK(sent.amount == 4000);
    hear(lost.about_refund(from::refund, sent, refund_status::succeeded, "re_1"));
    CHECK(p.s.status == unmatched_status::refunded);
    CHECK(p.difference("unmatched-payments") == 0);
    hear(lost.about_refund(from::webhook, sent, refund_status::failed, "re_1"));
    CHECK(p.difference("unmatched-payments") == 4000);
  }
  CHECK(p.tell(accept_unmatched{}) == "UnmatchedPaymentAccepted");
  CHECK(p.tell(refund_unmatched{}) == "refused");
  CHECK(p.difference("unmatched-payments") == 0);
  listed.payment_id = "pi_other";
  CHECK(hear(listed) == "refused");
}

TEST_CASE("reconciliation: it pages, ignores a run that was replaced, and leaves no gap") {
  running<reconciliation> r;
  const auto page = [&](std::int64_t of_run, const std::string& next) {
    return r.tell(compose<note_page>(run{of_run}, entries{{a_checkout().about(from::list, is::paid)}}, cursor{next}));
  };
  CHECK(running<reconciliation>("none").tell(reconcile{}) == "refused");
  const auto first_since = r.now.ms - first_period_ms;
  r.tell(reconcile{});
  r.now.ms += 40 * day_ms;
  r.tell(reconcile{});
  CHECK(r.called<list_payments>().since.ms == first_since);
  CHECK(page(1, "").empty());
  CHECK(page(2, "next") == "PaymentsPageListed list_payments");
  CHECK(r.called<list_payments>().cursor == "next");
  CHECK(testing::policy_commands(declared(), r.events.back(), 1).at(0).to == 11U);
  CHECK(page(2, "") == "PaymentsPageListed ReconciliationCompleted");

  const auto resumes = [&](const char* service, std::int64_t restored_ms) {
    return declared().context_named(service).service->resumes(r.events.back().data(), {restored_ms});
  };
  CHECK(resumes("stripe", r.now.ms));
  CHECK(!resumes("stripe", r.now.ms + 1));
  CHECK(!resumes("toss", r.now.ms));

  const auto completed_ms = r.now.ms;
  r.now.ms += 9 * day_ms;
  r.tell(reconcile{});
  CHECK(r.called<list_payments>().since.ms == completed_ms - overlap_ms);
}

}  // namespace
}  // namespace crema::payments::test
