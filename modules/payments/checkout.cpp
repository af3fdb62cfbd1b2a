#include "modules/payments/checkout.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "modules/payments/limits.hpp"
#include "modules/payments/settings.hpp"
#include "modules/payments/step.hpp"

namespace crema::payments {

namespace {

using std::chrono::milliseconds;
using checkout_step = step<checkout>;
using by = statement_source;

constexpr char expiry_timer[] = "expiry", poll_timer[] = "poll";
constexpr std::int64_t poll_ms_max = 6 * 3'600'000;

bool needs_polling(const checkout& s) { return s.has_live_session || s.has_unsettled(); }

// The polling interval grows for operations that take days.
milliseconds poll_delay(const checkout& s, const given& g) {
  const auto since = s.refunds.empty() ? s.expires_at : s.refunds.back().requested_at;
  return milliseconds(std::max(g.setting<std::int64_t>(poll_setting), std::min((g.now.ms - since.ms) / 4, poll_ms_max)));
}

// The next poll is scheduled after a response, not after a request, so polls do not pile up while a provider is down.
outcome with_timers(const checkout& before, checkout_step&& d, bool is_answer = false) {
  auto o = std::move(d.decided);
  if (is_waiting(before) && !is_waiting(d.s)) o = std::move(o).cancelling_timer(expiry_timer);
  if (needs_polling(d.s) && (is_answer || !needs_polling(before)))
    return std::move(o).then_after(poll_timer, poll_delay(d.s, d.g), poll_checkout{});
  return needs_polling(before) && !needs_polling(d.s) ? std::move(o).cancelling_timer(poll_timer) : o;
}

void close_as(checkout_step& d, checkout_status how, std::string why = {}) {
  d.record<checkout_closed>(status{how}, reason{std::move(why)});
}

template <class Event, class... From>
void record_with_balance(checkout_step& d, const From&... from) {
  auto after = d.s;
  evolve(after, compose<Event>(from..., refund_balance{}));
  const auto in_money = [&](std::int64_t amount) { return money{std::max<std::int64_t>(0, amount), after.price.currency}; };
  d.record<Event>(from..., refund_balance{in_money(after.refunded + after.waived), in_money(after.committed() - after.refunded),
                                          in_money(outstanding(after))});
}

void send_refund(checkout_step& d, std::int64_t amount, std::int64_t due, refund_cause cause) {
  const refund wanted{{d.g.random_token(), {}, amount, refund_status::requested, cause, d.g.now}};
  record_with_balance<refund_requested>(d, wanted, refund_due{due});
  d.call<create_refund>(by::refund, wanted);
}

// An amount that an earlier failure left due is not sent again: the shop may have returned it in another way.
void refund_up_to(checkout_step& d, std::int64_t due, refund_cause cause) {
  if (due > d.s.refund_due) send_refund(d, due - d.s.refund_due, due, cause);
}

void audit(checkout_step& d) {
  if (d.s.accounted_payment != amounts{d.s.price.amount, d.s.price.amount}) d.call<fetch_session>(by::audit);
  if (!d.s.refunds.empty()) d.call<fetch_refunds>(by::audit);
}

template <class Event>
void enter_in_book(checkout_step& d, amounts booked, amounts found) {
  if (found != booked) d.record<Event>(amounts{found.ours - booked.ours, found.theirs - booked.theirs});
}

// A second payment, or a payment of another amount, is not this checkout's either.
bool is_other_money(const checkout& s, const provider_statement& told) {
  if (told.reference != s.reference || told.provider != s.provider) return true;
  if (is_paid(s)) return !told.payment_id.empty() && told.payment_id != s.payment_id;
  return told.state == session_state::paid && told.price != s.price;
}

void note_created(checkout_step& d, const provider_statement& told) {
  if (told.session_id.empty()) {
    if (is_waiting(d.s) && !told.is_unknown) close_as(d, checkout_status::failed, told.reason);
    return;
  }
  if (told.session_id == d.s.session_id) return;
  const bool is_open = told.state == session_state::open;
  if (is_waiting(d.s) && is_open && told.price != d.s.price)
    close_as(d, checkout_status::failed, "The provider's page asks for " + to_text(told.price) + ".");
  if (is_waiting(d.s) && is_open) return d.record<checkout_opened>(session_id{told.session_id}, page_url{told.page_url});
  if (!is_paid(d.s)) d.record<session_noted>(session_id{told.session_id});
  if (is_open) d.call<close_session>(by::close, session_id{told.session_id}, is_confirmed{false});
}

void note_unpaid(checkout_step& d, const provider_statement& told) {
  if (!d.s.has_live_session || told.session_id != d.s.session_id) return;
  const bool is_declined = told.state == session_state::declined;
  const bool has_ended = is_declined || told.state == session_state::expired || told.state == session_state::missing;
  if (has_ended) d.record<session_ended>(reason{told.reason});
  if (!is_waiting(d.s)) return;
  if (d.s.status == checkout_status::expiring) {
    if (has_ended || told.source == by::close) close_as(d, checkout_status::expired, d.s.reason);
  } else if (is_declined && d.s.sessions < sessions_max) {
    d.call<create_session>(by::create);
  } else if (has_ended) {
    close_as(d, told.state == session_state::expired ? checkout_status::expired : checkout_status::failed, told.reason);
  } else if (told.state == session_state::authorized && !d.s.is_confirmed && told.price == d.s.price) {
    d.record<confirm_requested>();
    d.call<confirm_session>(by::confirm);
  }
}

void note_paid(checkout_step& d, const provider_statement& told) {
  if (d.s.has_live_session && told.session_id != d.s.session_id) d.call<close_session>(by::close);
  if (is_waiting(d.s))
    d.record<checkout_paid>(payment_id{told.payment_id}, session_id{told.session_id});
  else
    d.record<checkout_paid_late>(payment_id{told.payment_id}, session_id{told.session_id});
}

// An unrequested refund may replace one whose failure is not known here yet. Counting it as an additional refund would double the amount
// due. Only the complete list distinguishes the two cases.
bool may_replace_another(const checkout& s, const std::vector<refund_entry>& changes) {
  refund_ledger after = s;
  for (const auto& changed : changes) after.put(changed);
  return s.committed() > 0 && after.refunds.size() > s.refunds.size() && after.committed() > s.refund_due;
}

void note_refunds(checkout_step& d, const provider_statement& told) {
  const auto refunded_before = d.s.refunded;
  const auto changes = d.s.changes_by(told, d.g.now);
  const bool is_excerpt = told.coverage != refund_coverage::all && (told.source == by::webhook || told.source == by::list);
  if (is_excerpt && may_replace_another(d.s, changes)) return d.call<fetch_refunds>(by::audit);
  for (const auto& changed : changes) {
    if (changed.status == refund_status::succeeded)
      record_with_balance<refund_succeeded>(d, refund{changed});
    else if (changed.status == refund_status::failed)
      record_with_balance<refund_failed>(d, refund{changed}, reason{told.reason});
    else
      record_with_balance<refund_unsettled>(d, refund{changed});
  }
  if (refunded_before < d.s.price.amount && d.s.refunded >= d.s.price.amount) d.record<checkout_refunded>();

  // A refund may have been refused because the provider has one that the checkout does not know of.
  const bool was_refused = told.source == by::refund && !changes.empty() && changes.front().status == refund_status::failed;
  const bool may_end_difference =
      d.s.accounted_refunds.ours != d.s.accounted_refunds.theirs && !changes.empty() && told.source != by::audit;
  const bool is_unlisted = told.coverage == refund_coverage::unlisted;
  if (may_end_difference || (told.source == by::list && (is_unlisted || !changes.empty())))
    d.call<fetch_refunds>(by::audit);
  else if (was_refused || is_unlisted)
    d.call<fetch_refunds>(by::fetch);
}

void compare(checkout_step& d, const provider_statement& told) {
  // A list also has the sessions that were declined before this payment.
  if (told.state == session_state::paid || (told.source == by::audit && told.state != session_state::unstated)) {
    const bool is_there = told.state == session_state::paid && told.price.currency == d.s.price.currency;
    enter_in_book<payment_compared>(d, d.s.accounted_payment, {d.s.price.amount, is_there ? told.price.amount : 0});
  }
  if (told.coverage == refund_coverage::all) {
    const auto under_way = d.s.sum_of(refund_status::requested);
    const auto theirs = refund_ledger{told.refunds}.at_provider();
    enter_in_book<refunds_compared>(d, d.s.accounted_refunds, {d.s.refund_due - d.s.waived - under_way, theirs});
  }
}

result<outcome> pass_on_other_money(const checkout& s, const provider_statement& told, const given& g) {
  const bool is_payment = told.state == session_state::paid;
  if (!is_payment && !told.mentions_refunds()) return nothing();
  if (is_payment && told.source == by::webhook && told.reference != s.reference)
    return rejection::not_found("No checkout has the reference " + told.reference + ", for which " + told.provider + " has taken " +
                                to_text(told.price) + ". A reconciliation lists it under /unmatchedPayments.");
  checkout_step d(s, g);
  d.record<payment_unmatched>(statement{told});
  const bool is_own_session = told.reference == s.reference && (told.session_id == s.session_id || told.source == by::create);
  if (!is_own_session || is_paid(s)) return std::move(d.decided);
  const auto why = "The provider has taken " + to_text(told.price) + ".";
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
  const auto lifetime_ms = g.setting<std::int64_t>(expiry_setting);
  checkout_step d({}, g);
  d.record<checkout_requested>(c, chosen, reference{std::to_string(g.id) + "-" + g.random_token()}, expires_at{{g.now.ms + lifetime_ms}});
  d.call<create_session>(by::create);
  return std::move(d.decided).then_after(expiry_timer, milliseconds(lifetime_ms), expire_checkout{});
}

// The call and the timer of an undone step were never released.
result<outcome> decide(const checkout& s, const void_checkout&, const given& g) {
  if (g.exists && s.status == checkout_status::opening && s.sessions == 0) return record_event(checkout_voided{});
  return decide(s, cancel_checkout{}, g);
}

result<outcome> decide(const checkout& s, const cancel_checkout&, const given& g) {
  if (!g.exists) return nothing();
  checkout_step d(s, g);
  if (is_waiting(s)) close_as(d, checkout_status::canceled);
  if (is_waiting(s) && s.has_live_session && s.status != checkout_status::expiring) d.call<close_session>(by::close);
  if (s.status == checkout_status::paid && !s.is_revoked) d.record<payment_revoked>();
  if (is_paid(s)) refund_up_to(d, s.price.amount, refund_cause::cancel);
  return with_timers(s, std::move(d));
}

result<outcome> decide(const checkout& s, const expire_checkout&, const given& g) {
  if (!g.exists || !is_waiting(s) || s.status == checkout_status::expiring) return nothing();
  checkout_step d(s, g);
  if (s.has_live_session) {  // the customer may have paid, and the webhook be lost
    d.record<expiry_began>();
    d.call<close_session>(by::close);
  } else {
    close_as(d, checkout_status::expired, s.reason);
  }
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const poll_checkout&, const given& g) {
  checkout_step d(s, g);
  if (s.has_live_session) d.call<fetch_session>(by::fetch);
  if (s.has_unsettled()) d.call<fetch_refunds>(by::fetch);
  return std::move(d.decided);
}

// Only the customer and the provider know the reference, and hints_max bounds the requests that they can trigger.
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
  const auto& told = c.statement;
  if (is_other_money(s, told)) return pass_on_other_money(s, told, g);
  const bool is_answer = told.source != by::webhook && told.source != by::list;
  checkout_step d(s, g);
  if (told.is_unknown) d.record<result_unknown>(reason{told.reason});
  if (told.source == by::create) note_created(d, told);

  if (told.state != session_state::paid)
    note_unpaid(d, told);
  else if (!is_paid(s))
    note_paid(d, told);

  if (is_paid(d.s)) {
    note_refunds(d, told);
    if (!is_paid(s) && !is_waiting(s)) refund_up_to(d, s.price.amount, refund_cause::cancel);
    if (told.source == by::audit || told.source == by::list) compare(d, told);
  } else if (told.mentions_refunds() && !is_answer) {  // the refund has overtaken its payment
    const session_id session{told.session_id.empty() ? s.session_id : told.session_id};
    if (!session.session_id.empty()) d.call<fetch_session>(by::fetch, session);
    d.call<fetch_refunds>(by::fetch, payment_id{told.payment_id});
  }
  return with_timers(s, std::move(d), is_answer);
}

result<outcome> decide(const checkout& s, const audit_checkout&, const given& g) {
  checkout_step d(s, g);
  if (is_paid(s)) audit(d);
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const refund_checkout& c, const given& g) {
  if (!g.exists) return rejection::no_such("checkout");
  if (!is_paid(s)) return rejection::conflict("This checkout is not paid, so there is nothing to refund.");
  const money left{s.price.amount - s.refund_due, s.price.currency};
  if (left.amount <= 0) return rejection::already("checkout", "refunded");
  const money wanted{c.amount.value_or(left.amount), left.currency};
  if (wanted.amount < 1 || wanted > left)
    return rejection::invalid("amount",
                              "Field 'amount' must be from 1 to " + std::to_string(left.amount) + ": " + to_text(left) + " is left.");
  if (auto why = check_unit(s.provider, wanted, "amount")) return std::move(*why);
  if (s.refunds.size() >= requested_refunds_max && wanted != left)
    return rejection::conflict("This checkout has " + std::to_string(s.refunds.size()) +
                               " refunds; the next one must refund the full remaining amount.");
  checkout_step d(s, g);
  refund_up_to(d, s.refund_due + wanted.amount, refund_cause::request);
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const refund_checkout_up_to& c, const given& g) {
  checkout_step d(s, g);
  if (is_paid(s)) refund_up_to(d, std::min(c.refund_due, s.price.amount), refund_cause::request);
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const retry_refund&, const given& g) {
  if (outstanding(s) <= 0) return rejection::conflict("No failed refund of this checkout is due.");
  const auto failed = std::find_if(s.refunds.rbegin(), s.refunds.rend(), [](const auto& r) { return r.status == refund_status::failed; });
  checkout_step d(s, g);
  send_refund(d, outstanding(s), s.refund_due, failed == s.refunds.rend() ? refund_cause::request : failed->cause);
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const waive_refund&, const given& g) {
  if (outstanding(s) <= 0) return rejection::conflict("No failed refund of this checkout is due.");
  checkout_step d(s, g);
  record_with_balance<refund_waived>(d);
  if (s.comparison == comparison_status::different) audit(d);
  return std::move(d.decided);
}

}  // namespace crema::payments
