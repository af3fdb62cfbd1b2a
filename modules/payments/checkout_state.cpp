// How events change a checkout. checkout.cpp and checkout_money.cpp have the decisions.
#include <algorithm>

#include "modules/payments/checkout.hpp"

namespace crema::payments {

namespace {

refund_summary summary_of(const checkout& s) {
  if (outstanding(s) > 0) return holds_refunds(s) ? refund_summary::held : refund_summary::failed;
  if (s.sum_of(refund_status::unknown) > 0) return refund_summary::unknown;
  if (s.committed() > s.refunded) return refund_summary::pending;
  return s.refund_due > 0 || s.refunded > 0 ? refund_summary::succeeded : refund_summary::none;
}

comparison_status comparison_of(const checkout& s) {
  if (s.is_excluded) return comparison_status::none;
  if (!s.open_items.empty()) return comparison_status::different;
  const bool is_settled = s.charged && s.balance.takings == s.balance.provider_net && !is_undecided(s.dispute_state);
  return is_settled ? comparison_status::equal : comparison_status::due;
}

// Recomputes the derived fields of the checkout. Call it after each change of the payment's ledger.
void summarize(checkout& s) {
  release_offsets(s);
  s.refunded = s.sum_of(refund_status::succeeded);
  s.refund_state = summary_of(s);
  s.dispute_state =
      s.disputes.empty() || s.is_excluded ? dispute_status::none : std::ranges::max(s.disputes, {}, &dispute_entry::status).status;
  s.balance = balance_of(s);
  s.open_items = open_items_of(s);
  s.comparison = comparison_of(s);
}

void put_refund(checkout& s, const refund_entry& changed) {
  s.put(changed);
  summarize(s);
}

void begin_session(checkout& s, bool is_shown) {
  s.is_page_shown = is_shown;
  ++s.sessions;
  s.has_live_session = true;
  s.is_confirmed = false;
}

void end_session(checkout& s) {
  s.has_live_session = false;
  s.page_url.clear();
}

}  // namespace

void evolve(checkout& s, const checkout_requested& e) { s = compose<checkout>(checkout{}, e); }
void evolve(checkout& s, const hint_followed&) { ++s.hints; }
void evolve(checkout& s, const confirm_requested&) { s.is_confirmed = true; }
void evolve(checkout& s, const confirm_rejected&) { s.is_confirmed = false; }
void evolve(checkout& s, const confirm_failed& e) {
  s = compose<checkout>(s, e);
  ++s.failed_confirms;
}
void evolve(checkout& s, const expiry_began&) { s = compose<checkout>(s, status{checkout_status::expiring}, page_url{}); }
void evolve(checkout& s, const checkout_closed& e) { s = compose<checkout>(s, e, page_url{}); }

void evolve(checkout& s, const checkout_opened& e) {
  s = compose<checkout>(s, e, status{checkout_status::open});
  begin_session(s, true);
}

void evolve(checkout& s, const session_noted& e) {
  s.session_id = e.session_id;
  begin_session(s, false);
}

void evolve(checkout& s, const session_ended& e) {
  if (!e.reason.empty()) s.reason = e.reason;
  end_session(s);
}

void evolve(checkout& s, const checkout_paid& e) {
  s = compose<checkout>(s, e, status{checkout_status::paid}, failure{}, reason{});
  end_session(s);
  summarize(s);
}

void evolve(checkout& s, const checkout_paid_late& e) {
  s = compose<checkout>(s, e);
  end_session(s);
  summarize(s);
}

void evolve(checkout& s, const payment_revoked& e) {
  s = compose<checkout>(s, e);
  s.is_revoked = true;
}

void evolve(checkout& s, const refund_requested& e) { put_refund(s, e.refund); }
void evolve(checkout& s, const refund_sent& e) { put_refund(s, e.refund); }
void evolve(checkout& s, const refund_unsettled& e) { put_refund(s, e.refund); }
void evolve(checkout& s, const refund_succeeded& e) { put_refund(s, e.refund); }

void evolve(checkout& s, const refund_failed& e) {
  s.reason = e.reason;
  put_refund(s, e.refund);
}

void evolve(checkout& s, const refund_waived&) {
  s.waived += outstanding(s);
  summarize(s);
}

void evolve(checkout& s, const refund_due_raised& e) {
  s = compose<checkout>(s, e);
  summarize(s);
}

void evolve(checkout& s, const refund_held& e) {
  std::erase(s.refunds, e.refund);
  summarize(s);
}

void evolve(checkout& s, const refund_offset&) {
  offset_outstanding(s);
  summarize(s);
}

void evolve(checkout& s, const payment_compared& e) {
  s.charged = e.charged;
  summarize(s);
}

void evolve(checkout& s, const payment_excluded&) {
  s.is_excluded = true;
  summarize(s);
}

void evolve(checkout& s, const dispute_changed& e) {
  std::erase_if(s.disputes, [&](const auto& known) { return known.provider_id == e.dispute.provider_id; });
  s.disputes.push_back(e.dispute);
  summarize(s);
}

void evolve(checkout& s, const item_resolved& e) {
  if (e.resolution == item_resolution::accept) accept_item(s, e.kind);
  if (e.resolution == item_resolution::refund) s.tolerated = outside_money(s);
  summarize(s);
}

void evolve(checkout& s, const unmatched_payment_found& e) {
  s = compose<checkout>(s, e, status{checkout_status::unmatched});
  s.charged = e.price.amount;
  summarize(s);
}

void evolve(checkout& s, const payment_unmatched& e) {
  const auto& reported = e.statement;
  if (!archived(s) && reported.reference == s.reference && !is_paid(s) && !was_forwarded(s, reported.payment_id))
    s.passed_on.push_back(reported.payment_id);
}

}  // namespace crema::payments
