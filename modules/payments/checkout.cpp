#include "modules/payments/checkout.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include <crema/placement.hpp>
#include "modules/payments/checkout_money.hpp"
#include "modules/payments/limits.hpp"
#include "modules/payments/provider.hpp"
#include "modules/payments/settings.hpp"

namespace crema::payments {

namespace {

using std::chrono::milliseconds;
using by = statement_source;

constexpr char expiry_timer[] = "expiry", poll_timer[] = "poll";
constexpr std::int64_t poll_ms_max = 6L * 3'600'000;
constexpr std::int64_t renewal_ms_min = 250;  // the delay before a new payment session is requested; it doubles with each attempt
constexpr milliseconds confirm_pause{3000};

bool is_call_result(const provider_statement& reported) { return reported.source != by::webhook && reported.source != by::list; }
bool needs_polling(const checkout& s) { return s.has_live_session || s.has_unsettled(); }

// Returns the delay until the provider is polled again. The delay grows with the time that the checkout has been waiting, because a payment
// or a refund can take days.
milliseconds poll_delay(const checkout& s, const given& g) {
  const auto since = s.refunds.empty() ? s.expires_at : s.refunds.back().requested_at;
  return milliseconds(std::max(g.setting<std::int64_t>(poll_setting), std::min((g.now.ms - since.ms) / 4, poll_ms_max)));
}

// Returns the decision, with the necessary changes to the poll and expiry timers. The next poll is scheduled after a response, not after a
// request, so polls do not pile up while a provider is down.
outcome with_timers(const checkout& before, checkout_step&& d, bool was_answered = false) {
  auto o = std::move(d.decided);
  if (is_waiting(before) && !is_waiting(d.s)) o = std::move(o).cancelling_timer(expiry_timer);
  if (needs_polling(d.s) && (was_answered || !needs_polling(before)))
    return std::move(o).then_after(poll_timer, poll_delay(d.s, d.g), poll_checkout{});
  return needs_polling(before) && !needs_polling(d.s) ? std::move(o).cancelling_timer(poll_timer) : o;
}

void close_as(checkout_step& d, checkout_status how, std::string why = {}, std::optional<payment_failure> cause = {}) {
  d.record<checkout_closed>(status{how}, failure{cause}, reason{std::move(why)});
}

void request_session(checkout_step& d) {
  d.record<session_requested>(attempt{d.s.attempt + 1});
  d.call<create_session>(by::create);
}

// Whether the provider's report is about a payment that this checkout must not accept as its own. A checkout accepts only one payment,
// which must have the checkout's price and come from the payment page that the checkout has shown.
//
// A payment from another page means that a restore from a backup has lost events. The order that this payment was for may already have been
// delivered.
bool is_other_payment(const checkout& s, const provider_statement& reported) {
  if (reported.reference != s.reference || reported.provider != s.provider) return true;
  if (reported.payment_id.empty()) return false;
  if (is_paid(s)) return reported.payment_id != s.payment_id;
  if (was_forwarded(s, reported.payment_id)) return true;
  return reported.state == session_state::paid && (reported.price != s.price || reported.session_id != s.session_id || !s.is_page_shown);
}

// Whether the provider must be asked which session a payment belongs to. Stripe's list of balance movements does not name the session.
bool needs_identifying(const checkout& s, const provider_statement& reported) {
  return reported.source == by::list && reported.session_id.empty() && reported.reference == s.reference &&
         reported.provider == s.provider && !is_paid(s) && s.is_page_shown && !was_forwarded(s, reported.payment_id);
}

void note_not_created(checkout_step& d, const provider_statement& reported) {
  if (!is_waiting(d.s)) return;
  if (reported.is_unknown && d.s.attempt < sessions_max)
    d.decided = std::move(d.decided).then_after(milliseconds(renewal_ms_min << (d.s.attempt - 1)), renew_session{});
  else
    close_as(d, checkout_status::failed, reported.reason, reported.failure.value_or(payment_failure::unavailable));
}

void note_created(checkout_step& d, const provider_statement& reported) {
  if (reported.session_id.empty()) return note_not_created(d, reported);
  if (reported.session_id == d.s.session_id) return;
  const bool is_open = reported.state == session_state::open;
  if (is_waiting(d.s) && d.s.mode != mode_in(*d.g.settings))  // the mode changed while the call waited
    close_as(d, checkout_status::failed, "The checkout was closed, because payment.mode changed before its payment page was ready.",
             payment_failure::unavailable);
  if (is_waiting(d.s) && is_open && reported.price != d.s.price)
    close_as(d, checkout_status::failed, "The provider's page asks for " + to_text(reported.price) + ".", payment_failure::unavailable);
  if (is_waiting(d.s) && is_open) return d.record<checkout_opened>(session_id{reported.session_id}, page_url{reported.page_url});
  if (!is_paid(d.s)) d.record<session_noted>(session_id{reported.session_id});
  if (is_open) d.call<close_session>(by::close, session_id{reported.session_id}, is_confirmed{false});
}

void note_unpaid(checkout_step& d, const provider_statement& reported) {
  if (!d.s.has_live_session || reported.session_id != d.s.session_id) return;
  const bool is_declined = reported.state == session_state::declined;
  const bool has_ended = is_declined || reported.state == session_state::expired || reported.state == session_state::missing;
  const auto cause = is_declined ? reported.failure.value_or(payment_failure::declined) : reported.failure;
  if (is_waiting(d.s) && cause == payment_failure::declined && (cause != d.s.failure || reported.reason != d.s.reason))
    d.record<payment_declined>(failure{cause}, reason{reported.reason});
  if (reported.source == by::confirm && reported.state == session_state::open) d.record<confirm_rejected>();
  if (has_ended) d.record<session_ended>(reason{reported.reason});
  if (!is_waiting(d.s)) return;
  if (d.s.status == checkout_status::expiring) {
    if ((has_ended || reported.source == by::close) && d.s.failed_confirms >= confirms_max)
      close_as(d, checkout_status::failed, d.s.reason, payment_failure::unavailable);
    else if (has_ended || reported.source == by::close)
      close_as(d, checkout_status::expired, d.s.reason);
  } else if (reported.source == by::confirm && reported.state == session_state::authorized) {
    d.record<confirm_failed>(failure{payment_failure::unavailable}, reason{reported.reason});
    d.decided = std::move(d.decided).then_after(confirm_pause, repeat_confirm{});
  } else if (is_declined && cause == payment_failure::declined && d.s.attempt < sessions_max) {
    request_session(d);
  } else if (has_ended) {
    close_as(d, reported.state == session_state::expired ? checkout_status::expired : checkout_status::failed, reported.reason, cause);
  } else if (reported.state == session_state::authorized && !d.s.is_confirmed && reported.price == d.s.price) {
    d.record<confirm_requested>();
    d.call<confirm_session>(by::confirm);
  }
}

// Handles the customer's return from Toss's payment window. The browser's report is handled like a report from the provider, but only if it
// is about the open session.
result<outcome> follow_return(const checkout& s, const reference& named, const provider_statement& reported, const given& g) {
  if (!g.exists || named.reference != s.reference || s.provider != toss_name) return rejection::no_such("checkout");
  if (s.hints >= hints_max || !s.has_live_session || s.is_confirmed || reported.session_id != s.session_id) return nothing();
  checkout_step d(s, g);
  d.record<hint_followed>();
  note_unpaid(d, reported);
  return with_timers(s, std::move(d));
}

void note_paid(checkout_step& d, const provider_statement& reported) {
  if (is_waiting(d.s))
    d.record<checkout_paid>(payment_id{reported.payment_id}, session_id{reported.session_id});
  else
    d.record<checkout_paid_late>(payment_id{reported.payment_id}, session_id{reported.session_id});
}

// Handles the provider's report about a payment that has no order. Such a payment has a separate checkout, whose id is unmatched_id().
result<outcome> note_unmatched(const checkout& s, const provider_statement& reported, const given& g) {
  if (g.exists && reported.payment_id != s.payment_id)
    return rejection::conflict("The payment " + reported.payment_id + " cannot be recorded: its id hashes to that of " + s.payment_id +
                               "; check it at the provider.");
  // A report that does not show the payment as paid creates no checkout, unless it comes from the provider's list of balance movements. The
  // payment is not lost: a later reconciliation reads that list and finds it.
  if (!g.exists && reported.state != session_state::paid && reported.source != by::list) return nothing();
  checkout_step d(s, g);
  const bool lists_sale = reported.source == by::list && !reported.mentions_refunds() && reported.disputes.empty();
  if (!g.exists) {
    d.record<unmatched_payment_found>(provider{reported.provider}, mode{mode_in(*g.settings)}, reference{reported.reference},
                                      session_id{reported.session_id}, payment_id{reported.payment_id}, price{reported.price},
                                      precedes_lists{!lists_sale && !checkout_id_in(reported.reference)});
    // Fetches all refunds of the payment, because some may be older than the period that the provider's list covers.
    if (!reported.refunds.empty() || !reported.disputes.empty()) d.call<fetch_refunds>(by::fetch);
  } else if (reported.state == session_state::paid && (s.price.amount == 0 || (s.precedes_lists && lists_sale))) {
    d.record<unmatched_payment_found>(price{reported.price}, precedes_lists{s.precedes_lists && !lists_sale});
  }
  note_money(d, reported);
  post_changes(s, d);
  return with_timers(s, std::move(d), is_call_result(reported));
}

result<outcome> forward_other_payment(const checkout& s, const provider_statement& reported, const given& g) {
  if (reported.state != session_state::paid && !reported.mentions_refunds()) return nothing();
  checkout_step d(s, g);
  d.record<payment_unmatched>(statement{reported});
  const bool is_own_session =
      reported.reference == s.reference && ((s.has_live_session && reported.session_id == s.session_id) || reported.source == by::create);
  if (!is_own_session || is_paid(s) || reported.state != session_state::paid) return std::move(d.decided);
  const auto why = "The provider charged " + to_text(reported.price) + " in a payment that does not match this checkout.";
  if (s.has_live_session) d.record<session_ended>(reason{why});
  if (is_waiting(s)) close_as(d, checkout_status::failed, why);
  return with_timers(s, std::move(d));
}

}  // namespace

result<outcome> decide(const checkout&, const open_checkout& c, const given& g) {
  if (g.exists) return rejection::already("checkout", "opened");
  if (!has_provider(g)) return rejection::conflict("There is no payment provider; set payment.provider.");
  const provider chosen{std::string(provider_in(*g.settings))};
  if (auto why = check_price(chosen.provider, c.price, "price")) return std::move(*why);
  if (c.tax_free < 0 || c.tax_free > c.price.amount) return rejection::invalid("taxFree", "Field 'taxFree' must be from 0 to the price.");
  const auto lifetime_ms = g.setting<std::int64_t>(expiry_setting);
  checkout_step d({}, g);
  d.record<checkout_requested>(c, chosen, mode{mode_in(*g.settings)}, reference{std::to_string(g.id) + "-" + g.random_token()},
                               expires_at{{g.now.ms + lifetime_ms}});
  d.call<create_session>(by::create);
  return std::move(d.decided).then_after(expiry_timer, milliseconds(lifetime_ms), expire_checkout{});
}

result<outcome> decide(const checkout& s, const cancel_checkout&, const given& g) {
  if (!g.exists) return nothing();
  checkout_step d(s, g);
  if (is_waiting(s)) close_as(d, checkout_status::canceled);
  if (is_waiting(s) && s.has_live_session && s.status != checkout_status::expiring) d.call<close_session>(by::close);
  if (s.status == checkout_status::paid && !s.is_revoked) d.record<payment_revoked>();
  if (is_paid(s)) refund_up_to(d, s.price.amount, refund_cause::cancel);
  post_changes(s, d);
  return with_timers(s, std::move(d));
}

result<outcome> decide(const checkout& s, const expire_checkout&, const given& g) {
  if (!g.exists || !is_waiting(s) || s.status == checkout_status::expiring) return nothing();
  checkout_step d(s, g);
  if (s.has_live_session) {  // the customer may have paid, and the webhook may have been lost
    d.record<expiry_began>();
    d.call<close_session>(by::close);
  } else if (s.sessions == 0) {
    close_as(d, checkout_status::expired, "The payment provider did not create a payment page before the checkout expired.",
             payment_failure::unavailable);
  } else {
    close_as(d, checkout_status::expired, s.reason);
  }
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const poll_checkout&, const given& g) {
  if (is_left_from_testing(s, g)) return nothing();
  checkout_step d(s, g);
  if (s.has_live_session && !is_waiting(s) && s.provider == toss_name)
    // Closes the session instead of fetching its status. If the customer did not approve the payment, Toss may never report that the
    // session has ended.
    d.call<close_session>(by::close);
  else if (s.has_live_session)
    d.call<fetch_session>(by::fetch);
  if (s.has_unsettled()) d.call<fetch_refunds>(by::fetch);
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const renew_session&, const given& g) {
  checkout_step d(s, g);
  if (g.exists && is_waiting(s) && !s.has_live_session) request_session(d);
  return std::move(d.decided);
}

// Asks the provider again to confirm the payment, after an error. The new call has a new idempotency key, so the provider does not replay
// the error. The new key cannot cause a second charge, because the provider confirms a session only once. After the last attempt, the
// checkout keeps polling the session, and refunds a payment that still arrives.
result<outcome> decide(const checkout& s, const repeat_confirm&, const given& g) {
  if (!g.exists || s.status != checkout_status::open || !s.has_live_session || !s.is_confirmed) return nothing();
  checkout_step d(s, g);
  if (s.failed_confirms < confirms_max) {
    d.call<confirm_session>(by::confirm);
  } else {
    d.record<expiry_began>();
    d.call<close_session>(by::close);
  }
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const note_authorized& c, const given& g) {
  return follow_return(s, c, {.session_id = c.session_id, .state = session_state::authorized, .price = c.price}, g);
}

result<outcome> decide(const checkout& s, const note_declined& c, const given& g) {
  return follow_return(s, c,
                       {.session_id = c.attempt == s.attempt ? s.session_id : "", .state = session_state::declined, .reason = c.reason}, g);
}

// A hint (a returning browser or an unsigned webhook) makes the checkout query the provider. A hint is not authenticated. That is safe,
// because only the customer and the provider know the checkout's random reference, and hints_max limits the requests to the provider that
// hints can trigger.
result<outcome> decide(const checkout& s, const follow_hint& c, const given& g) {
  if (!g.exists || c.reference != s.reference) return rejection::no_such("checkout");
  if (s.hints >= hints_max || !(s.has_live_session || (is_paid(s) && c.is_about_refund))) return nothing();
  checkout_step d(s, g);
  d.record<hint_followed>();
  if (is_paid(s))
    d.call<fetch_refunds>(by::fetch);
  else
    d.call<fetch_session>(by::fetch);
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const note_statement& c, const given& g) {
  const auto& reported = c.statement;
  if (const auto own_id = static_cast<std::uint64_t>(g.id); own_id >= hashed_id_min && own_id == unmatched_id(reported))
    return note_unmatched(s, reported, g);
  if (needs_identifying(s, reported)) return nothing().then_call_at<identify_payment>(s.provider, s, source{by::audit}, c);
  if (is_other_payment(s, reported)) return forward_other_payment(s, reported, g);
  checkout_step d(s, g);
  if (reported.is_unknown) d.record<result_unknown>(reason{reported.reason});
  if (reported.source == by::create) note_created(d, reported);

  if (reported.state != session_state::paid)
    note_unpaid(d, reported);
  else if (!is_paid(s))
    note_paid(d, reported);

  if (is_paid(d.s)) {
    note_money(d, reported);
    if (!is_paid(s) && !is_waiting(s)) refund_up_to(d, s.price.amount, refund_cause::cancel);
    post_changes(s, d);
  } else if (reported.mentions_refunds() && !is_call_result(reported)) {  // the refund was reported before its payment
    const session_id session{reported.session_id.empty() ? s.session_id : reported.session_id};
    if (!session.session_id.empty()) d.call<fetch_session>(by::fetch, session);
    d.call<fetch_refunds>(by::fetch, payment_id{reported.payment_id});
  }
  return with_timers(s, std::move(d), is_call_result(reported));
}

result<outcome> decide(const checkout&, const acknowledge_page& c, const given&) { return record_event<page_acknowledged>(c); }

std::uint64_t unmatched_id(const provider_statement& reported) {
  return hashed_id_min + placement_hash(reported.provider + ":" + reported.payment_id) % hashed_id_min;
}

}  // namespace crema::payments
