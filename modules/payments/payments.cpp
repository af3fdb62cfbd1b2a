// Declares the payment contexts, services and settings. Start here.
#include <crema/payments.hpp>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <crema/system_builder.hpp>
#include "modules/payments/checkout.hpp"
#include "modules/payments/limits.hpp"
#include "modules/payments/provider.hpp"
#include "modules/payments/reconciliation.hpp"
#include "modules/payments/settings.hpp"
#include "modules/payments/unmatched_payment.hpp"

namespace crema::payments {

namespace {

bool is_in_use(const system_settings& settings) { return provider_in(settings) != no_provider; }

void declare_settings(system_builder& s, std::string return_path) {
  s.setting({provider_setting,
             no_provider,
             "Payment provider for new checkouts. Existing checkouts keep their provider.",
             1,
             16,
             {no_provider, stripe_name, toss_name}});
  s.setting({public_url_setting, "http://localhost:8080", "Public base URL of this system, as seen by customers.", 8, 255});
  s.setting({return_path_setting, std::move(return_path),
             "The page to which a customer returns from the provider. {number} is the checkout's number.", 1, 255});
  // Stripe's sessions live for at most 24 hours, and stripe.cpp adds a margin.
  s.setting({expiry_setting, std::int64_t{900'000}, "How long a customer has to pay.", 1000, 22 * 3'600'000});
  // Toss requires the confirm within 10 minutes.
  s.setting({poll_setting, std::int64_t{60'000}, "How often an open checkout asks its provider, in case a webhook is lost.", 100, 300'000});
}

void declare_contexts(system_builder& s) {
  const auto has_failed_refund = [](const checkout& c) { return outstanding(c) > 0; };
  s.context<checkout>("checkout", "checkout", "checkouts")
      .handles<open_checkout, void_checkout, cancel_checkout, expire_checkout, poll_checkout, follow_hint, note_statement, audit_checkout,
               refund_checkout, refund_checkout_up_to, retry_refund, waive_refund>()
      .records<checkout_requested, checkout_voided, checkout_opened, session_noted, session_ended, hint_followed, confirm_requested,
               expiry_began, result_unknown, checkout_closed, checkout_paid, checkout_paid_late, payment_revoked, refund_requested,
               refund_unsettled, refund_succeeded, refund_failed, refund_waived, checkout_refunded, payment_unmatched, payment_compared,
               refunds_compared>()
      .on_action<refund_checkout>("refund", [](const checkout& c) { return is_paid(c) && c.refund_due < c.price.amount; })
      .on_action<retry_refund>("retry-refund", has_failed_refund)
      .on_action<waive_refund>("waive-refund", has_failed_refund)
      .pending_while([](const checkout& c) { return (is_waiting(c) && c.page_url.empty()) || c.sum_of(refund_status::requested) > 0; })
      .finder_among("findByRefundStatus", &checkout::refund_state, {"Pending", "Unknown", "Failed"})
      .finder_among("findByComparison", &checkout::comparison, {"Due", "Different"})
      .used_when(is_in_use);

  s.context<reconciliation>("reconciliation", "reconciliation", "reconciliations")
      .handles<reconcile, note_page, note_list_failed>()
      .records<reconciliation_began, page_listed, reconciliation_completed, reconciliation_failed>()
      .keyed_by<reconcile, note_page, note_list_failed>([](const auto&) { return "reconciliation"; })
      .on_create<reconcile>()
      .pending_while([](const reconciliation& r) { return r.status == reconciliation_status::running; })
      .used_when(is_in_use);

  s.context<unmatched_payment>("unmatchedPayment", "unmatchedPayment", "unmatchedPayments")
      .handles<note_unmatched, refund_unmatched, accept_unmatched, audit_unmatched>()
      .records<unmatched_payment_found, unmatched_refund_changed, unmatched_payment_accepted>()
      .on_action<refund_unmatched>("refund", is_unresolved)
      .on_action<accept_unmatched>("accept", is_unresolved)
      .pending_while([](const unmatched_payment& p) { return p.sum_of(refund_status::requested) > 0; })
      .finder_among("findByStatus", &unmatched_payment::status, {"Unmatched", "Refunding"})
      .used_when(is_in_use);
}

std::string mistake_in(const system_settings& settings) {
  const auto& url = std::get<std::string>(settings.at(public_url_setting));
  if ((!url.starts_with("https://") && !url.starts_with("http://")) || url.find_first_of("?# ") != std::string::npos)
    return "payment.publicUrl must be a URL without a query, such as https://shop.example";
  return std::get<std::string>(settings.at(return_path_setting)).starts_with('/') ? "" : "payment.returnPath must begin with /";
}

service_builder declare_service(system_builder& s, const char* name, std::string url) {
  return s.external(name, std::move(url))
      .rate_limit(80)  // Stripe allows 100 a second
      .checks_settings(mistake_in)
      .used_when([name](const system_settings& settings) { return provider_in(settings) == name; })
      .resumes_on<reconciliation_completed>(
          [name](const reconciliation_completed& e, timestamp restored_at) { return e.provider == name && e.began_at >= restored_at; });
}

void declare_reconciliation(system_builder& s) {
  s.schedule<reconcile>("reconciliation", "30 4 * * *", [](const due_time& due) -> std::optional<reconcile> {
     if (!is_in_use(*due.settings)) return std::nullopt;
     return compose<reconcile>(earliest{due.is_after_restore ? std::optional(timestamp{due.since.ms - overlap_ms}) : std::nullopt});
   }).also_after_restore();

  s.whenever<page_listed>()
      .tell_each<note_statement>([](const page_listed& e) {
        std::vector<note_statement> all;
        for (const auto& entry : e.entries) all.push_back(compose<note_statement>(statement{entry}));
        return all;
      })
      .at([](const note_statement& c) { return number_in(c.statement.reference).value(); });
  s.whenever<payment_unmatched>().tell<note_unmatched>().at([](const payment_unmatched& e) { return unmatched_number(e.statement); });
  s.whenever<reconciliation_completed>()
      .tell_all<audit_checkout>("findByComparison", "Due")
      .tell_all<audit_checkout>("findByComparison", "Different")
      .tell_all<audit_unmatched>("findByStatus", "Refunding");

  // Both sides of a line are in one event, so a book differs only if a comparison has found a difference.
  s.book("provider-payments", "The provider has the payment of every reconciled checkout.")
      .left("checkouts", adds<payment_compared>(&amounts::ours))
      .right("provider", adds<payment_compared>(&amounts::theirs));
  s.book("provider-refunds", "The provider has refunded the amount due for every reconciled checkout.")
      .left("due", adds<refunds_compared>(&amounts::ours))
      .right("provider", adds<refunds_compared>(&amounts::theirs));
  s.book("unmatched-payments", "Each payment that belongs to no checkout has been refunded or accepted.")
      .left("provider", adds<unmatched_payment_found>([](const unmatched_payment_found& e) { return e.price.amount; }))
      .right("resolved", adds<unmatched_refund_changed, unmatched_payment_accepted>(&resolved::resolved));
}

}  // namespace

void declare(system_builder& s, std::string return_path) {
  s.needs_module("payments");
  declare_settings(s, std::move(return_path));
  declare_contexts(s);
  declare_stripe(declare_service(s, stripe_name, "https://api.stripe.com"));
  declare_toss(declare_service(s, toss_name, "https://api.tosspayments.com"));
  declare_reconciliation(s);
}

bool has_provider(const given& g) { return g.settings != nullptr && is_in_use(*g.settings); }

result<outcome> ask_for_payment(const given& g, money amount, std::string what_is_bought, std::string field) {
  if (auto why = has_provider(g) ? check_price(provider_in(*g.settings), amount, field) : std::nullopt) return std::move(*why);
  return ask<open_checkout>(price{std::move(amount)}, description{std::move(what_is_bought)}).undone_by(void_checkout{});
}

}  // namespace crema::payments
