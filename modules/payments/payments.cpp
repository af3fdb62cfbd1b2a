// Declares the payment contexts, services and settings. Start here.
#include <crema/payments.hpp>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <crema/system_builder.hpp>
#include "modules/payments/account_movement.hpp"
#include "modules/payments/checkout.hpp"
#include "modules/payments/limits.hpp"
#include "modules/payments/provider.hpp"
#include "modules/payments/reconciliation.hpp"
#include "modules/payments/settings.hpp"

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
  s.setting({mode_setting, "test", "Whether payments move real money. The provider's key must be of this mode.", 1, 16, {"test", "live"}});
  s.setting(
      {check_timeout_setting, std::int64_t{20'000}, "How long a payment check waits for the provider and its webhook.", 100, 600'000});
  s.setting({public_url_setting, "http://localhost:8080", "Public base URL of this system, as seen by customers.", 8, 255});
  s.setting({return_path_setting, std::move(return_path),
             "The page to which a customer returns from the provider. {id} is the checkout's id.", 1, 255});
  // The maximum is 22 hours, because a Stripe session lasts at most 24 hours, and stripe.cpp adds a margin.
  s.setting({expiry_setting, std::int64_t{900'000}, "How long a customer has to pay.", 1000, 22L * 3'600'000});
  // The maximum is 5 minutes, because Toss requires the confirmation within 10 minutes of the customer's approval.
  s.setting({poll_setting, std::int64_t{60'000},
             "How often an open checkout asks its provider, in case a webhook is lost. A refund is sent only if the provider's list of "
             "refunds was read within this time.",
             100, 300'000});
}

void declare_contexts(system_builder& s) {
  const auto has_items = [](const open_items& of) { return !of.open_items.empty(); };
  s.context<checkout>("checkout", "checkout", "checkouts")
      .handles<open_checkout, cancel_checkout, expire_checkout, poll_checkout, follow_hint, note_statement, audit_checkout, refund_checkout,
               refund_checkout_up_to, acknowledge_page, resolve_item>()
      .handles<renew_session, repeat_confirm, note_authorized, note_declined>()
      .records<session_requested, payment_declined, confirm_rejected, confirm_failed, tax_free_due_raised>()
      .records<checkout_requested, checkout_opened, session_noted, session_ended, hint_followed, confirm_requested, expiry_began,
               result_unknown, checkout_closed, checkout_paid, checkout_paid_late, payment_revoked, refund_requested, refund_unsettled,
               refund_succeeded, refund_failed, refund_waived, checkout_refunded, payment_unmatched, payment_compared,
               unmatched_payment_found, payment_excluded, page_acknowledged>()
      .records<refund_due_raised, refund_sent, refund_held, refund_offset, refund_balance_changed, dispute_changed, takings_adjusted,
               balance_changed, item_changed, item_resolved>()
      .on_action<refund_checkout>("refund",
                                  [](const checkout& c) { return is_paid(c) && !is_unclaimed(c) && c.refund_due < c.price.amount; })
      .on_action<resolve_item>("resolve", has_items)
      .pending_while([](const checkout& c) { return (is_waiting(c) && c.page_url.empty()) || c.sum_of(refund_status::requested) > 0; })
      .finder_among("findByRefundStatus", &checkout::refund_state, {"Pending", "Unknown", "Failed", "Held"})
      .finder_among("findByDisputeStatus", &checkout::dispute_state, {"NeedsResponse", "UnderReview", "Lost"})
      .finder_among("findByComparison", &checkout::comparison, {"Due", "Different"})
      .keeps_timers_after_erasure()
      .used_when(is_in_use);

  s.context<reconciliation>("reconciliation", "reconciliation", "reconciliations")
      .handles<reconcile, reconcile_soon, note_stray_statement, continue_listing, note_page, note_list_failed>()
      .records<reconciliation_began, page_listed, rerun_requested, reconciliation_completed, reconciliation_failed, stray_statement_noted>()
      .keyed_by<reconcile, reconcile_soon, note_stray_statement, continue_listing, note_page, note_list_failed>(
          [](const auto&) { return "reconciliation"; })
      .on_create<reconcile>()
      .pending_while([](const reconciliation& r) { return r.status == reconciliation_status::running; })
      .used_when(is_in_use);

  s.context<account_movement>("accountMovement", "accountMovement", "accountMovements")
      .handles<note_movement, audit_movement, note_payout_page, note_payout_unlisted, resolve_account_item>()
      .records<movement_found, payout_listing_began, payout_listing_failed, payout_summed, payout_dropped, payout_failed, movement_excluded,
               account_item_changed, account_item_resolved>()
      .on_action<resolve_account_item>("resolve", has_items)
      .finder("findByKind", &account_movement::kind)
      .finder_among("findByComparison", &account_movement::comparison, {"Due", "Different"})
      .index(&account_movement::kind, &account_movement::created_at)
      .used_when(is_in_use);
}

template <class... Command>
void declare_account(system_builder& s) {
  s.context<account>("paymentAccount", "paymentAccount", "paymentAccounts")
      .handles<Command...>()
      .template keyed_by<Command...>([](const auto&) { return "account"; })
      .template records<check_began, check_progressed, account_problem_noted>()
      .template on_create<check_account>()
      .pending_while([](const account& a) { return a.check == check_result::pending; })
      .used_when(is_in_use);
  s.whenever<checkout_closed>()
      .when([](const checkout_closed& e) { return e.failure == payment_failure::unavailable; })
      .template tell<note_rejected_checkout>();
}

std::string settings_error(const system_settings& settings) {
  const auto& url = std::get<std::string>(settings.at(public_url_setting));
  if ((!url.starts_with("https://") && !url.starts_with("http://")) || url.find_first_of("?# ") != std::string::npos)
    return "payment.publicUrl must be a URL without a query, such as https://shop.example";
  return std::get<std::string>(settings.at(return_path_setting)).starts_with('/') ? "" : "payment.returnPath must begin with /";
}

service_builder declare_service(system_builder& s, const char* name, std::string url) {
  return s.external(name, std::move(url))
      .rate_limit(80)  // Stripe allows 100 a second
      .checks_settings(settings_error)
      .used_when([name](const system_settings& settings) { return provider_in(settings) == name; })
      .resumes_on<reconciliation_completed>(
          [name](const reconciliation_completed& e, timestamp restored_at) { return e.provider == name && e.began_at >= restored_at; });
}

std::uint64_t checkout_of(const provider_statement& reported) {
  return checkout_id_in(reported.reference).value_or(unmatched_id(reported));
}

void declare_reconciliation(system_builder& s) {
  s.schedule<reconcile>("reconciliation", "30 4 * * *",
                        [](const due_time& due) -> std::optional<reconcile> {
                          if (!is_in_use(*due.settings)) return std::nullopt;
                          return compose<reconcile>(run_request{timestamp{due.since.ms - (due.is_after_restore ? overlap_ms : 0)}});
                        })
      .also_after_restore()
      .progress_from<reconciliation>([](const comparison_progress& p) {
        return work_progress{p.compared_until, p.due_at, p.last_error};
      });

  s.whenever<page_listed>()
      .tell_each<note_statement>([](const page_listed& e) {
        std::vector<note_statement> all;
        for (const auto& entry : e.entries) all.push_back(compose<note_statement>(statement{entry}));
        return all;
      })
      .at([](const note_statement& c) { return checkout_of(c.statement); })
      .tell_each<note_movement>([](const page_listed& e) {
        std::vector<note_movement> all;
        for (const auto& other : e.others) all.push_back(compose<note_movement>(e, other));
        return all;
      })
      .at(movement_id);
  s.whenever<page_listed>()
      .unless([](const page_listed& e) { return e.entries.empty(); })
      .tell<acknowledge_page>()
      .at([](const page_listed& e) { return checkout_of(e.entries.back()); });
  s.whenever<page_acknowledged>().tell<continue_listing>();
  const auto own_checkout = [](const statement& e) { return unmatched_id(e.statement); };
  s.whenever<payment_unmatched>().tell<note_statement>().at(own_checkout);
  s.whenever<stray_statement_noted>().tell<note_statement>().at(own_checkout);
  for (const auto* const unsettled : {"Due", "Different"})
    s.whenever<reconciliation_completed>()
        .tell_all<audit_checkout>("findByComparison", unsettled)
        .tell_all<audit_movement>("findByComparison", unsettled);
}

void declare_invariants(system_builder& s) {
  s.view<open_item_row>("reconciliation", "openItem", "openItems")
      .colocated_with(&item_owner::aggregate_id)
      .on<item_changed>([](auto& all, const auto& e, const event_meta& m) {
        list_item(all, e, {"checkouts", m.id, e.payment_id, m.at}, e);
      })
      .on<account_item_changed>([](auto& all, const auto& e, const event_meta& m) {
        list_item(all, e, {"accountMovements", m.id, e.provider_id, m.at}, e);
      })
      .finder(open_item_finder, &item_owner::aggregate_id, &open_item::kind);

  const auto paid = adds<checkout_paid>([](const checkout_paid& e) { return e.price.amount; });
  s.invariant("provider-net", "The takings of each payment equal the provider's net.")
      .compared_by("reconciliation")
      .left("takings", paid, adds<balance_changed>(&payment_balance::takings))
      .right("provider", paid, adds<balance_changed>(&payment_balance::provider_net));
  // Open items are counted and not summed, because the amounts of two items may cancel each other out.
  const auto opens = [](const item_change& e) { return e.count > 0; };
  const auto closes = [](const item_change& e) { return e.count < 0; };
  s.invariant("open-items", "Each open item has been resolved.")
      .compared_by("reconciliation")
      .left("opened", adds<item_changed>(opens))
      .right("closed", adds<item_changed>(closes));
  s.invariant("provider-account", "Each payout equals its parts, and each other movement has been accepted.")
      .compared_by("reconciliation")
      .left("opened", adds<account_item_changed>(opens))
      .right("closed", adds<account_item_changed>(closes));
}

}  // namespace

void declare(system_builder& s, std::string return_path) {
  s.needs_module("payments");
  declare_settings(s, std::move(return_path));
  declare_contexts(s);
  declare_account<check_account, note_check_session, note_check_rejected, note_check_webhook, note_check_visit, end_check,
                  note_rejected_checkout, note_unreadable_webhook>(s);
  declare_stripe(declare_service(s, stripe_name, "https://api.stripe.com"));
  declare_toss(declare_service(s, toss_name, "https://api.tosspayments.com"));
  declare_reconciliation(s);
  declare_invariants(s);
}

bool has_provider(const given& g) { return g.settings != nullptr && is_in_use(*g.settings); }

bool is_below_minimum(const given& g, const money& amount) {
  return has_provider(g) && amount.amount < minimum_of(provider_in(*g.settings), amount.currency);
}

result<outcome> ask_for_payment(const given& g, money amount, std::string what_is_bought, std::string field, tax_free exempt) {
  if (auto why = has_provider(g) ? check_price(provider_in(*g.settings), amount, field) : std::nullopt) return std::move(*why);
  return ask<open_checkout>(price{std::move(amount)}, description{std::move(what_is_bought)}, exempt);
}

}  // namespace crema::payments
