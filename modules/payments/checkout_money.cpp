#include "modules/payments/checkout_money.hpp"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "modules/payments/limits.hpp"
#include "modules/payments/settings.hpp"

namespace crema::payments {

namespace {

using by = statement_source;

// Returns how much of a refund of `amount` is tax-free. Normally, that is the tax-free amount that is due (`tax_free_due`) and not yet
// refunded.
//
// A payment consists of a tax-free amount and a taxed amount. Toss rejects a refund that exceeds what is left of either amount, so the
// result is adjusted to stay within both.
std::int64_t tax_free_part(const checkout& s, std::int64_t amount) {
  std::int64_t returned = 0;
  for (const auto& r : s.refunds) returned += r.status == refund_status::failed ? 0 : r.tax_free;
  const auto left = s.tax_free - returned, taxed_left = s.price.amount - s.committed() - left;
  return std::max<std::int64_t>(0, std::min({std::max(s.tax_free_due - returned, amount - taxed_left), amount, left}));
}

// Records a refund, but does not send it yet, because a call to the provider cannot be withdrawn. The checkout first reads the payment's
// refunds from the provider, which may take long during an outage. The result shows whether the merchant has already made the refund in the
// provider's dashboard.
void request_refund(checkout_step& d, std::int64_t amount, refund_cause cause) {
  if (amount <= 0) return;
  d.record<refund_requested>(refund{{.key = d.g.random_token(),
                                     .amount = amount,
                                     .cause = cause,
                                     .requested_at = d.g.now,
                                     .tax_free = tax_free_part(d.s, amount),
                                     .is_unsent = true}});
  d.call<fetch_refunds>(by::check);
}

std::optional<refund_entry> first_unsent(const checkout& s) {
  const auto found = std::ranges::find(s.refunds, true, &refund_entry::is_unsent);
  return found == s.refunds.end() ? std::nullopt : std::optional(*found);
}

// Whether a check (the read that precedes a refund) still describes the provider's refunds. A check's result is a durable message, so it
// can wait for any length of time, for example in a backup. The refund may have been made since then, by the merchant or by a node whose
// records a restore has lost, and the provider may have forgotten the refund's idempotency key.
bool is_current(const provider_statement& check, const given& g) {
  return check.responded_at && std::abs(g.now.ms - check.responded_at->ms) <= g.setting<std::int64_t>(poll_setting);
}

void send_checked_refund(checkout_step& d, const provider_statement& reported) {
  auto next = first_unsent(d.s);
  if (!next || holds_refunds(d.s) || d.s.is_excluded) return;
  if (reported.is_unknown || !is_current(reported, d.g)) return d.call<fetch_refunds>(by::check);
  next->is_unsent = false;
  next->requested_at = d.g.now;
  d.record<refund_sent>(refund{*next});
  d.call<create_refund>(by::refund, refund{*next});
}

// Sets the total amount to refund: the refunds that the order requires, plus the refunds that a manager has granted. Returns the increase.
// The total is capped at the price, by reducing the manager's part.
std::int64_t raise_due(checkout_step& d, std::int64_t of_order, std::int64_t of_manager) {
  const auto before = d.s.refund_due, due = std::min(of_order + of_manager, d.s.price.amount);
  d.record<refund_due_raised>(refund_due{due}, granted{due - of_order});
  return std::min(due - before, outstanding(d.s));
}

void exclude_if_left_from_testing(checkout_step& d) {
  if (is_left_from_testing(d.s, d.g) && !d.s.is_excluded) d.record<payment_excluded>();
}

void ask_for_disputes(checkout_step& d) {
  if (d.s.provider == stripe_name) d.call<fetch_disputes>(by::fetch);  // Toss has no API for disputes
}

void note_refunds(checkout_step& d, const provider_statement& reported) {
  bool has_failed = false;
  for (const auto& changed : d.s.changes_by(reported, d.g.now)) {
    has_failed = has_failed || changed.status == refund_status::failed;
    if (changed.status == refund_status::succeeded)
      d.record<refund_succeeded>(refund{changed});
    else if (changed.status == refund_status::failed)
      d.record<refund_failed>(refund{changed}, reason{reported.reason});
    else
      d.record<refund_unsettled>(refund{changed});
  }
  // A refund may have failed because of another refund or a dispute that the checkout does not know yet, so both are fetched.
  if ((has_failed && reported.source == by::refund) || (reported.coverage == refund_coverage::unlisted && !d.s.has(reported.refund_id)))
    d.call<fetch_refunds>(by::fetch);
  if (has_failed) ask_for_disputes(d);
}

// A report about a dispute may be older than what the checkout already knows, for example if it comes from the provider's list of balance
// movements. So a report reopens a decided dispute only if it shows that the bank has moved money again.
void note_dispute(checkout_step& d, const dispute_entry& reported) {
  const auto progress = [](const dispute_entry& e) { return std::pair(e.movements, !is_undecided(e.status)); };
  const auto known = std::ranges::find(d.s.disputes, reported.provider_id, &dispute_entry::provider_id);
  if (known == d.s.disputes.end() || (*known != reported && progress(reported) >= progress(*known)))
    d.record<dispute_changed>(dispute{reported});
}

void compare_payment(checkout_step& d, const provider_statement& reported) {
  if (reported.state == session_state::unstated || d.s.mode != mode_in(*d.g.settings)) return;
  const bool is_there = reported.state == session_state::paid && reported.price.currency == d.s.price.currency;
  const auto found = is_there ? reported.price.amount : 0;
  if (d.s.charged != found) d.record<payment_compared>(charged{found});
}

// Records the corrections to the takings (the money counted as received). One takings_adjusted event is recorded for each cause, such as a
// dispute, whose amount has changed.
//
// The last of these events also carries any change of the merchant's loss. A loss arises when the customer gets back more than the price.
// For example, a refund after a chargeback changes only the loss.
void post_adjustments(const checkout& before, checkout_step& d) {
  const auto earlier = adjustments_of(before), now = adjustments_of(d.s);
  std::vector<adjustment> all;
  for (std::size_t i = 0; i < now.size(); ++i)
    if (now[i] != earlier[i]) all.push_back({{now[i].second - earlier[i].second, d.s.price.currency}, now[i].first});
  if (const auto loss = loss_of(d.s) - loss_of(before); loss != 0) {
    const auto cause = d.s.accepted_disputes != 0 ? adjustment_cause::dispute : adjustment_cause::refund;
    if (all.empty() || all.back().cause == adjustment_cause::waiver) all.push_back({{0, d.s.price.currency}, cause});
    all.back().loss = loss;
  }
  for (const auto& a : all) d.record<takings_adjusted>(a);
}

// Records balance_changed, which feeds the invariant "provider-net" (money counted as received equals the provider's net amount). A normal
// payment does not need this event, because checkout_paid already counts on both sides of the invariant.
void post_balance(const checkout& before, checkout_step& d) {
  const bool is_new_sale = before.status != d.s.status && d.s.status == checkout_status::paid;
  const auto posted = is_new_sale ? payment_balance{d.s.price.amount, d.s.price.amount} : before.balance;
  if (d.s.balance == posted) return;
  d.record<balance_changed>(payment_balance{d.s.balance.takings - posted.takings, d.s.balance.provider_net - posted.provider_net});
}

outcome with_changes_posted(const checkout& before, checkout_step&& d) {
  post_changes(before, d);
  return std::move(d.decided);
}

// Raises the amount to refund to the whole price. Money that the customer has already got back, by a refund in the provider's dashboard or
// by a chargeback, counts as part of that refund.
void make_price_due(checkout_step& d) {
  raise_due(d, d.s.price.amount, 0);
  if (outside_money(d.s) > 0) d.record<refund_offset>();
  if (has_order(d.s)) d.record<checkout_refunded>();
}

void apply_resolution(checkout_step& d, const resolution_request& c) {
  switch (c.resolution) {
    case item_resolution::accept:
      if (c.kind == item_kind::provider_refund && is_rest_refunded_outside(d.s)) make_price_due(d);
      return;
    case item_resolution::waive: return d.record<refund_waived>();
    case item_resolution::exclude: return d.record<payment_excluded>();
    case item_resolution::offset: d.record<refund_offset>(); break;
    case item_resolution::refund:
      if (c.kind == item_kind::unmatched_payment) make_price_due(d);
      break;
  }
  request_refund(d, outstanding(d.s), d.s.is_revoked || d.s.status != checkout_status::paid ? refund_cause::cancel : refund_cause::request);
}

}  // namespace

// Refunds only the difference between `total` and the order's previous total refund. If an earlier refund has failed, its amount is not
// refunded again here, because the merchant may have repaid the customer in another way.
void refund_up_to(checkout_step& d, std::int64_t total, refund_cause cause) {
  if (total <= d.s.refund_due - d.s.granted) return;
  exclude_if_left_from_testing(d);
  request_refund(d, raise_due(d, total, d.s.granted), cause);
}

void note_money(checkout_step& d, const provider_statement& reported) {
  exclude_if_left_from_testing(d);
  note_refunds(d, reported);
  for (const auto& entry : reported.disputes) note_dispute(d, entry);
  if (reported.source == by::list || reported.source == by::audit) compare_payment(d, reported);
  if (reported.source == by::check) send_checked_refund(d, reported);
  // Fetches the refunds again if the last fetch ended without a result. The provider's list of balance movements names a refund only once,
  // so a fetch may be the only way to learn the refund's amount.
  if (reported.source == by::fetch && reported.is_unknown && !d.s.is_excluded) d.call<fetch_refunds>(by::fetch);
}

void post_changes(const checkout& before, checkout_step& d) {
  if (!is_paid(d.s)) return;
  if (holds_refunds(d.s) || d.s.is_excluded)
    while (const auto unsent = first_unsent(d.s)) d.record<refund_held>(refund{*unsent});
  post_adjustments(before, d);
  post_balance(before, d);
  if (const auto refunds = refund_balance_of(d.s); has_order(d.s) && refunds != refund_balance_of(before))
    d.record<refund_balance_changed>(refunds);
  for (const auto& change : item_changes(before, d.s)) d.record<item_changed>(change);
}

result<outcome> decide(const checkout& s, const audit_checkout& c, const given& g) {
  if (!is_paid(s)) return nothing();
  checkout_step d(s, g);
  exclude_if_left_from_testing(d);
  const timestamp opened_at{s.expires_at.ms - g.setting<std::int64_t>(expiry_setting)};
  if (d.s.is_excluded || s.mode != mode_in(*g.settings) || opened_at > c.began_at) return with_changes_posted(s, std::move(d));
  const bool precedes_list = !s.charged && opened_at < c.since;
  if (s.charged != s.price.amount && !s.session_id.empty()) d.call<fetch_session>(by::audit);
  if (precedes_list) d.call<fetch_refunds>(by::fetch);
  if (precedes_list || is_undecided(s.dispute_state)) ask_for_disputes(d);
  return std::move(d.decided);
}

result<outcome> decide(const checkout& s, const refund_checkout& c, const given& g) {
  if (!g.exists) return rejection::no_such("checkout");
  if (!is_paid(s)) return rejection::conflict("This checkout is not paid, so there is nothing to refund.");
  if (is_left_from_testing(s, g)) return rejection::conflict("This checkout was paid in test mode, so there is nothing to refund.");
  if (is_unclaimed(s))
    return rejection::conflict(
        "This payment belongs to no order, and has not been accepted. To refund it, resolve its open item or use the provider's "
        "dashboard.");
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
  if (wanted == left && has_order(s)) {
    refund_up_to(d, s.price.amount, refund_cause::request);
    d.record<checkout_refunded>();
  } else {
    request_refund(d, raise_due(d, s.refund_due - s.granted, s.granted + wanted.amount), refund_cause::request);
  }
  return with_changes_posted(s, std::move(d));
}

result<outcome> decide(const checkout& s, const refund_checkout_up_to& c, const given& g) {
  if (!is_paid(s)) return nothing();
  checkout_step d(s, g);
  if (c.tax_free_due > s.tax_free_due) d.record<tax_free_due_raised>(c);
  refund_up_to(d, std::min(c.refund_due, s.price.amount), refund_cause::request);
  return with_changes_posted(s, std::move(d));
}

result<outcome> decide(const checkout& s, const resolve_item& c, const given& g) {
  if (!g.exists) return rejection::no_such("checkout");
  if (auto why = check_resolution(s, c)) return std::move(*why);
  checkout_step d(s, g);
  d.record<item_resolved>(c);
  apply_resolution(d, c);
  return with_changes_posted(s, std::move(d));
}

}  // namespace crema::payments
