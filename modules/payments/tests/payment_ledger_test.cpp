#include <catch2/catch.hpp>
#include <random>
#include <set>

#include "modules/payments/account_movement.hpp"
#include "modules/payments/reconciliation.hpp"
#include "modules/payments/tests/a_checkout.hpp"

namespace crema::payments::test {
namespace {

using how = item_resolution;
const auto stripe_dispute_came = compose<reconcile_soon>(provider{"stripe"});

a_checkout unmatched_one() {
  a_checkout c;
  const auto listed = c.about(from::list, is::paid);
  static_cast<running<checkout>&>(c) = running<checkout>();
  c.id = unmatched_id(listed);
  CHECK(c.hear(listed) == "UnmatchedPaymentFound");
  return c;
}

// Answers the check that precedes a refund.
std::int64_t amount_sent(a_checkout& c) {
  c.answer_check();
  return c.last->calls.empty() ? 0 : c.called<create_refund>().refund.amount;
}

TEST_CASE("payment ledger: a lost dispute is an item, and nothing is owed") {
  auto c = paid_one();
  c.hear_dispute(dispute_status::needs_response, 0);
  CHECK(c.items().empty());
  CHECK(c.tell(c.audit()) == "fetch_disputes");
  c.hear_dispute(dispute_status::lost, 1);
  CHECK(c.hear_dispute(dispute_status::needs_response, 1).empty());
  CHECK(c.items() == "Dispute -4500");
  CHECK(c.difference("provider-net") == 4500);
  if (GENERATE(true, false)) {
    c.resolve(item_kind::dispute, how::accept);
    CHECK(c.adjusted() == -4500);
    CHECK(c.is_green());
  }
  c.tell(cancel_checkout{});
  CHECK(amount_sent(c) == 0);
  CHECK(refund_balance_of(c.s).failed.amount + refund_balance_of(c.s).pending.amount == 0);
  CHECK(c.s.open_items.at(0).resolutions == std::vector{how::offset});
  CHECK(!c.is_green());
  c.resolve(item_kind::refund_held, how::offset);
  CHECK(c.adjusted() == 0);
  CHECK(c.is_green());

  c.hear_dispute(dispute_status::won, 2);
  CHECK(c.items() == "RefundDue 4500");
}

TEST_CASE("payment ledger: a refund in the dashboard changes nothing that is due, and the next refund is a manager's decision") {
  auto c = paid_one();
  c.hear_dashboard(1000);
  CHECK(c.s.refund_due == 0);
  CHECK(c.items() == "ProviderRefund -1000");
  c.resolve(item_kind::provider_refund, how::accept);
  CHECK(c.adjusted() == -1000);
  c.order_returns(2000);
  CHECK(amount_sent(c) == 0);
  CHECK(c.items() == "RefundHeld 2000");
  const bool is_in_addition = GENERATE(true, false);
  c.resolve(item_kind::refund_held, is_in_addition ? how::refund : how::offset);
  CHECK(amount_sent(c) == (is_in_addition ? 2000 : 1000));
  CHECK(c.adjusted() == (is_in_addition ? -1000 : 0));
  CHECK(!c.is_green());
  c.hear(from::refund, refund_status::succeeded);
  CHECK(c.is_green());
}

TEST_CASE("payment ledger: accepting a refund of all that was left ends the order") {
  auto c = paid_one();
  c.hear_dashboard(4500);
  CHECK(c.resolve(item_kind::provider_refund, how::accept) == "OpenItemResolved RefundOffset CheckoutRefunded");
  CHECK(c.tell(cancel_checkout{}) == "PaymentRevoked");
  CHECK(c.is_green());
}

TEST_CASE("payment ledger: a fetch that ends without a result is repeated, so a refund in the dashboard is not missed") {
  auto c = paid_one();
  CHECK(c.hear({.source = from::fetch, .provider = "stripe", .reference = own_reference, .is_unknown = true}) ==
        "PaymentResultUnknown fetch_refunds");
}

TEST_CASE("payment ledger: a refund that was made in the dashboard while ours waited holds ours") {
  auto c = paid_one();
  c.order_returns(2000);
  CHECK(c.hear({.source = from::check, .provider = "stripe", .reference = own_reference, .is_unknown = true}) ==
        "PaymentResultUnknown fetch_refunds");
  CHECK(c.hear_all_refunds(from::check, {{"", "re_9", 2000, refund_status::succeeded}}) == "RefundSucceeded RefundHeld");
  CHECK(c.items() == "RefundHeld 2000, ProviderRefund -2000");
  CHECK(!c.is_green());
  CHECK(c.resolve(item_kind::refund_held, how::offset) == "OpenItemResolved RefundOffset");
  CHECK(c.is_green());
}

TEST_CASE("payment ledger: a refund that was paid in cash and then in the dashboard is an excess") {
  auto c = paid_one();
  c.tell(cancel_checkout{});
  c.answer_check();
  c.hear(from::refund, refund_status::failed);
  c.resolve(item_kind::refund_due, how::waive);
  CHECK(c.is_green());
  c.hear_dashboard(4500);
  CHECK(c.s.waived == 4500);
  CHECK(c.items() == "ExcessRefund -4500");
}

TEST_CASE("payment ledger: a resolution names the item as it is now") {
  auto c = paid_one();
  c.hear_dashboard(1000);
  const auto stale = compose<resolve_item>(resolution_request{item_kind::provider_refund, {-1000, "KRW"}, how::accept});
  c.hear_dashboard(500, "re_8");
  c.tell(stale);
  c.last.then_rejected(rejection_kind::conflict);
  c.resolve(item_kind::provider_refund, how::exclude);
  c.last.then_rejected(rejection_kind::invalid, "resolution");
}

TEST_CASE("payment ledger: a payment on a page that a restored checkout has not shown is neither refunded nor counted twice") {
  a_checkout c;
  if (GENERATE(true, false)) {
    c.tell(expire_checkout{});
  } else {
    CHECK(c.hear(from::list, is::paid) == "PaymentUnmatched");
  }
  c.hear(from::create, is::open);
  CHECK_THAT(c.hear(from::fetch, is::paid), Catch::StartsWith("PaymentUnmatched"));
  CHECK((!is_paid(c.s) && !is_waiting(c.s) && c.s.refunds.empty()));
}

TEST_CASE("payment ledger: a checkout that cannot remember more payments of others accepts none") {
  auto c = open_one();
  const auto others = passed_on_max - GENERATE(0U, 1U);
  for (std::size_t n = 0; n < others; ++n) c.hear(from::webhook, is::paid, "cs_other" + std::to_string(n));
  c.hear(from::webhook, is::paid);
  CHECK(is_paid(c.s) == (others < passed_on_max));
}

TEST_CASE("payment ledger: a payment without an order is one item, for its net") {
  auto c = unmatched_one();
  CHECK(c.hear(from::list, is::paid).empty());
  c.hear_dashboard(500);
  CHECK(c.items() == "UnmatchedPayment 4000");
  CHECK(c.refund({}) == "rejected");
  const auto chosen = GENERATE(how::accept, how::refund, how::exclude);
  c.resolve(item_kind::unmatched_payment, chosen);
  CHECK(amount_sent(c) == (chosen == how::refund ? 4000 : 0));
  if (chosen == how::refund) c.hear(from::refund, refund_status::succeeded);
  CHECK(c.adjusted() == (chosen == how::accept ? 4000 : 0));
  CHECK(c.is_green());
}

TEST_CASE("payment ledger: the refund of a foreign payment is an item, and no sale unless the payment is listed, too") {
  running<checkout> c;
  auto told = a_checkout().about(from::list, is::paid);
  const std::int64_t amount = GENERATE(1000, 4500);
  told.reference.clear();
  told.refunds = {{"", "re_1", amount, refund_status::succeeded}};
  c.id = unmatched_id(told);
  c.tell(compose<note_statement>(statement{told}));
  CHECK(c.s.open_items.at(0) == open_item{item_kind::unmatched_payment, {-amount, "KRW"}, {how::exclude}});
  told.refunds.clear();
  c.tell(compose<note_statement>(statement{told}));
  CHECK(c.difference("provider-net") == amount - 4500);
}

TEST_CASE("payment ledger: a listed payment is identified, and then compared once") {
  auto c = open_one();
  auto listed = c.about(from::list, is::paid);
  listed.session_id.clear();
  CHECK(c.hear(listed) == "identify_payment");
  CHECK(c.hear(from::audit, is::paid) == "CheckoutPaid PaymentCompared");
  CHECK(c.hear(listed).empty());
  CHECK(c.s.comparison == comparison_status::equal);
}

TEST_CASE("payment ledger: a payment that the provider lacks, or has with another amount, is an item until it agrees again") {
  auto c = paid_one();
  CHECK(c.tell(compose<audit_checkout>(period{{}, {c.now.ms - 1}})).empty());
  CHECK(c.tell(compose<audit_checkout>(period{{c.now.ms + 1}, {c.now.ms + 1}})) == "fetch_payment_session fetch_refunds fetch_disputes");
  CHECK(c.tell(c.audit()) == "fetch_payment_session");
  c.hear(from::audit, is::missing);
  CHECK(c.items() == "MissingPayment -4500");
  auto told = c.about(from::list, is::paid);
  told.price.amount = 4000;
  c.hear(told);
  CHECK(c.items() == "MissingPayment -500");
  c.hear(from::audit, is::paid);
  CHECK(c.is_green());
}

TEST_CASE("payment ledger: a payment that the provider lacks is not owed") {
  auto c = paid_one();
  c.hear(from::audit, is::missing);
  c.resolve(item_kind::missing_payment, how::accept);
  c.tell(cancel_checkout{});
  CHECK(c.s.open_items.at(0).resolutions == std::vector{how::offset});
  c.resolve(item_kind::refund_held, how::offset);
  CHECK((c.is_green() && c.adjusted() == 0));
  c.hear(from::list, is::paid);
  CHECK(c.items() == "RefundDue 4500");
}

TEST_CASE("payment ledger: going live closes the items of test money") {
  auto c = paid_one();
  c.hear_dashboard(1000);
  c.settings["payment.mode"] = "live";
  CHECK(c.tell(c.audit()) == "PaymentExcluded");
  c.tell(cancel_checkout{});
  CHECK(c.s.balance.takings == 0);
  CHECK(c.is_green());
}

// Keeps the provider's and the order's amounts apart from the checkout's.
struct random_history {
  explicit random_history(unsigned seed)
      : random(seed), c(seed % 4 == 0 ? unmatched_one() : paid_one()), of_order(has_order(c.s) ? 4500 : 0) {}

  std::size_t below(std::size_t end) { return random() % end; }
  std::int64_t net() const { return 4500 - made.at_provider() - movements % 2 * 4500; }

  void act() {
    const auto amount = 1500 * static_cast<std::int64_t>(1 + below(3));
    const auto choice = below(8);
    if (choice == 0 && amount <= net()) make({.amount = amount});
    if (choice == 1) c.hear_dispute(dispute_status::under_review, ++movements);
    if (choice == 2) c.refund(amount);
    if (choice == 3 && amount <= of_order) c.order_returns(4500 - (of_order -= amount));
    if (choice == 4 && !made.refunds.empty()) made.refunds[below(made.refunds.size())].status = refund_status::failed;
    if (choice > 4 && !c.s.open_items.empty()) resolve_any();
    come_to_rest();
  }
  void make(refund_entry r) {
    r.provider_id = "re_" + std::to_string(made.refunds.size());
    r.status = refund_status::succeeded;
    made.refunds.push_back(r);
  }
  void resolve_any() {
    const auto item = c.s.open_items[below(c.s.open_items.size())];
    const auto chosen = item.resolutions[below(item.resolutions.size())];
    REQUIRE(c.resolve(item.kind, chosen == how::exclude ? how::accept : chosen) != "rejected");
  }
  void come_to_rest() {
    while (c.hear_all_refunds(from::check, made.refunds).ends_with("create_refund")) {
      make(c.called<create_refund>().refund);
      REQUIRE(net() >= c.s.waived);  // the customer never gets more than the price from us
    }
    for (const auto& e : c.events)
      if (e.as<checkout_refunded>() != nullptr) of_order = 0;
    auto explained = of_order + c.adjusted();
    REQUIRE(c.difference("provider-net") == explained - net());
    std::int64_t loss = 0;
    for (const auto& e : c.events)
      if (const auto* const a = e.as<takings_adjusted>()) loss += a->loss;
    REQUIRE(loss == std::min<std::int64_t>(0, explained - c.s.waived));  // so no sale is negative
    for (const auto& item : c.s.open_items) explained += item.amount.amount;
    REQUIRE(explained == net());
  }

  std::mt19937 random;
  a_checkout c;
  refund_ledger made;
  std::int64_t of_order, movements = 0;
};

TEST_CASE("payment ledger: in any history the items name the difference exactly, and one action for each makes the invariants hold") {
  std::set<item_kind> seen;
  for (unsigned seed = 0; seed < 1000; ++seed) {
    CAPTURE(seed);
    random_history h(seed);
    for (int n = 0; n < 14; ++n) h.act();
    for (const auto items = h.c.s.open_items; const auto& item : items) {
      seen.insert(item.kind);
      if (!h.c.s.open_items.empty()) h.resolve_any();
      h.come_to_rest();
    }
    REQUIRE(h.c.is_green());
  }
  CHECK(seen.size() == 6);
}

TEST_CASE("account movement: a payout equals its parts, or is an item") {
  running<account_movement> m;
  const movement payout{movement_kind::payout, "po_1", "payout", {}, {700, "EUR"}, true};
  const auto listed = compose<note_movement>(provider{"stripe"}, mode{}, payout);
  CHECK(m.tell(listed) == "AccountMovementFound PayoutListingBegan list_payout");
  CHECK(m.tell(listed) + m.tell(audit_movement{}) == "");
  m.tell(note_payout_unlisted{});
  CHECK(m.tell(audit_movement{}) == "PayoutListingBegan list_payout");
  const breakdown parts{payout_breakdown{1000, 200, 70, GENERATE(30, 31)}};
  m.tell(compose<note_payout_page>(payout, parts, cursor{"next"}));
  CHECK(m.called<list_payout>().breakdown.value().payments == 1000);
  m.tell(compose<note_payout_page>(payout, parts, cursor{}));
  CHECK(m.difference("provider-account") == parts.breakdown->fees - 30);
  m.tell(compose<resolve_account_item>(resolution_request{item_kind::payout_difference, {1, "EUR"}}));
  CHECK(m.difference("provider-account") == 0);
}

TEST_CASE("account movement: a payout that cannot be listed keeps its invariant violated, and a day without one leaves no row") {
  running<account_movement> m;
  const movement day{movement_kind::payout, "2021-02-24", "", {}, {0, "KRW"}, true};
  m.tell(compose<note_movement>(provider{"toss"}, mode{}, day));
  m.tell(compose<note_payout_unlisted>(reason{"HTTP 403"}));
  m.tell(audit_movement{});
  CHECK(m.difference("provider-account") == 1);
  m.tell(compose<note_payout_page>(day, breakdown{}, cursor{}));
  CHECK((archived(m.s) && m.difference("provider-account") == 0));
}

TEST_CASE("account movement: a fee is no item, and an unknown movement is one") {
  running<account_movement> m;
  const auto kind = GENERATE(movement_kind::fee, movement_kind::reserve, movement_kind::other, movement_kind::unreadable);
  m.tell(compose<note_movement>(provider{"stripe"}, mode{}, movement{kind, "txn_1", "", {}, {-5, "EUR"}}));
  CHECK(m.difference("provider-account") == (kind == movement_kind::other || kind == movement_kind::unreadable ? 1 : 0));
  m.settings["payment.mode"] = "live";
  m.tell(audit_movement{});
  CHECK(m.difference("provider-account") == 0);
}

TEST_CASE("account movement: a payout that fails is an item with the provider's words, whichever of its movements comes first") {
  running<account_movement> m;
  movement payout{movement_kind::payout, "po_1", "payout", {}, {700, "EUR"}, true};
  const auto paid = compose<note_movement>(provider{"stripe"}, mode{}, payout);
  payout.has_failed = true;
  payout.explanation = "account_closed";
  if (GENERATE(true, false)) m.tell(paid);
  m.tell(compose<note_movement>(paid, payout));
  CHECK(m.tell(paid) + m.tell(compose<note_payout_page>(paid, breakdown{payout_breakdown{}}, cursor{})) == "");
  CHECK(m.s.open_items == std::vector<open_item>{{item_kind::failed_payout, {700, "EUR"}, {how::accept}, "account_closed"}});
}

TEST_CASE("account movement: a payout that is not itemized after a week is an item") {
  running<account_movement> m;
  m.tell(compose<note_movement>(provider{"stripe"}, mode{}, movement{movement_kind::payout, "po_1", "", m.now, {700, "EUR"}, true}));
  const auto late_ms = GENERATE(0, 1);
  m.now.ms += 7 * day_ms + late_ms;
  m.tell(note_payout_unlisted{});
  CHECK(m.difference("provider-account") == late_ms);
}

TEST_CASE("payment ledger: a request that the provider has carried out twice is two refunds") {
  auto c = paid_one();
  c.order_returns(1500);
  REQUIRE(amount_sent(c) == 1500);
  auto told = c.about_refund(from::list, c.s.refunds.at(0), refund_status::succeeded, "re_1");
  if (GENERATE(true, false)) c.hear(told);
  told.refunds.push_back(told.refunds.at(0));
  told.refunds.back().provider_id = "re_2";
  c.hear(told);
  CHECK(c.hear(told).empty());
  CHECK(c.items() == "ProviderRefund -1500");
}

TEST_CASE("payment ledger: a stalled refund is an item until it moves, or a manager has seen it") {
  auto c = paid_one();
  c.order_returns(1500);
  c.answer_check();
  auto told = c.about_refund(from::refund, c.s.refunds.at(0), refund_status::pending, "re_1");
  c.hear(told);
  told.refunds.at(0).stall_reason = "insufficient_funds";
  c.hear(told);
  CHECK(c.s.open_items.at(0).explanation == "insufficient_funds");
  GENERATE(true, false) ? c.resolve(item_kind::refund_stalled, how::accept)
                        : c.hear(c.about_refund(from::fetch, {.amount = 1500}, refund_status::succeeded, "re_1"));
  CHECK(c.is_green());
}

TEST_CASE("checkout: after an error of a confirm it confirms again, and in the end fails but keeps watching") {
  auto c = open_one("toss");
  CHECK(c.hear(from::fetch, is::authorized) == "PaymentConfirmRequested confirm_payment_session");
  for (std::int64_t n = 1; n <= confirms_max; ++n) {
    CHECK(c.hear(from::confirm, is::authorized) == "PaymentConfirmFailed");
    CHECK(c.tell(repeat_confirm{}) == (n < confirms_max ? "confirm_payment_session" : "CheckoutExpiryBegan close_payment_session"));
  }
  c.hear(from::close, is::authorized);
  CHECK((c.s.status == checkout_status::failed && c.s.failure == payment_failure::unavailable));
  CHECK(c.hear(from::close, is::paid).starts_with("CheckoutPaidLate RefundRequested"));
}

TEST_CASE("reconciliation: a run that replaces another one keeps its deadline, and a failure is overdue until a run completes") {
  running<reconciliation> r;
  const auto first = r.now;
  r.tell(reconcile{});
  r.now.ms += day_ms;
  r.tell(reconcile{});
  CHECK(r.s.due_at == timestamp{first.ms + run_ms_max});
  r.tell(stripe_dispute_came);
  CHECK(r.tell(compose<note_list_failed>(run{2}, reason{"HTTP 403"})) == "ReconciliationFailed ReconciliationBegan list_movements");
  CHECK((r.s.due_at == r.now && r.s.last_error == "HTTP 403" && !r.s.compared_until));
  r.tell(compose<note_page>(run{3}, entries{}, cursor{}));
  CHECK((!r.s.due_at && r.s.last_error.empty() && r.s.compared_until == r.now));
}

TEST_CASE("reconciliation: after a change of provider, a dispute lists the old one, and each continues where it was") {
  running<reconciliation> r;
  const auto first_ms = r.now.ms;
  const auto complete = [&](const auto& start) {
    r.tell(start);
    r.tell(compose<note_page>(r.s, entries{}, cursor{}));
    r.now.ms += 10 * day_ms;
    return r.s.provider + " " + std::to_string((r.s.since.ms - first_ms) / day_ms);
  };
  complete(reconcile{});
  CHECK(r.tell(compose<reconcile>(run_request{.provider = "toss"})) == "rejected");  // without a key, its run would never end
  r.settings["payment.provider"] = "toss";
  CHECK(complete(reconcile{}) == "toss 8");
  const auto compared_until = r.s.compared_until;
  CHECK(complete(stripe_dispute_came) == "stripe -2");
  CHECK((r.s.compared_until == compared_until && !r.s.due_at));
  CHECK(complete(reconcile{}) == "toss 8");
  CHECK(complete(compose<reconcile>(run_request{.provider = "stripe"})) == "stripe 18");
}

TEST_CASE("reconciliation: a dispute's webhook lets the present run end, and then starts one more") {
  running<reconciliation> r;
  CHECK(r.tell(stripe_dispute_came) == "ReconciliationBegan list_movements");
  CHECK(r.tell(stripe_dispute_came) == "ReconciliationRerunRequested");
  CHECK(r.tell(stripe_dispute_came).empty());
  CHECK(r.tell(compose<note_page>(run{1}, entries{}, cursor{})) == "ReconciliationCompleted ReconciliationBegan list_movements");
  CHECK(r.tell(compose<note_page>(run{2}, entries{}, cursor{})) == "ReconciliationCompleted");
}

TEST_CASE("reconciliation: it pages as checkouts keep up, ignores a run that was replaced, and leaves no gap") {
  running<reconciliation> r;
  const auto page = [&](std::int64_t of_run, const std::string& next) {
    return r.tell(compose<note_page>(run{of_run}, entries{{a_checkout().about(from::list, is::paid)}}, cursor{next}));
  };
  CHECK(running<reconciliation>("none").tell(reconcile{}) == "rejected");
  const auto first_since = r.now.ms - overlap_ms;
  r.tell(reconcile{});
  r.now.ms += 40 * day_ms;
  r.tell(reconcile{});
  CHECK(r.called<list_movements>().since.ms == first_since);
  CHECK(page(1, "").empty());
  CHECK(page(2, "next") == "MovementsPageListed");
  const auto sent = testing::policy_commands(declared(), r.events.back(), 1);
  CHECK((sent.size() == 2 && sent.front().to == 11U && sent.back().to == 11U));
  CHECK(r.tell(compose<continue_listing>(run{2}, cursor{"next"})) == "list_movements");
  CHECK(r.called<list_movements>().cursor == "next");
  CHECK(r.tell(compose<continue_listing>(run{2}, cursor{})) == "ReconciliationCompleted");

  const auto resumes = [&](const char* service, std::int64_t restored_ms) {
    return declared().context_named(service).service->resumes(r.events.back().data(), {restored_ms});
  };
  CHECK(resumes("stripe", r.now.ms));
  CHECK(!resumes("stripe", r.now.ms + 1));
  CHECK(!resumes("toss", r.now.ms));

  const auto completed_ms = r.now.ms;
  r.now.ms += 9 * day_ms;
  r.tell(reconcile{});
  CHECK(r.called<list_movements>().since.ms == completed_ms - overlap_ms);
}

}  // namespace
}  // namespace crema::payments::test
