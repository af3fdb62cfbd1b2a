// How events change a checkout. checkout.cpp has the decisions.
#include <algorithm>

#include "modules/payments/checkout.hpp"

namespace crema::payments {

namespace {

refund_summary summary_of(const checkout& s) {
  if (outstanding(s) > 0) return refund_summary::failed;
  if (s.sum_of(refund_status::unknown) > 0) return refund_summary::unknown;
  if (s.committed() > s.refunded) return refund_summary::pending;
  return s.refund_due > 0 ? refund_summary::succeeded : refund_summary::none;
}

void derive_comparison(checkout& s) {
  if (s.accounted_payment.ours != s.accounted_payment.theirs || s.accounted_refunds.ours != s.accounted_refunds.theirs)
    s.comparison = comparison_status::different;
  else if (s.accounted_payment.ours != s.price.amount || s.accounted_refunds.ours != s.refund_due - s.waived || outstanding(s) > 0)
    s.comparison = comparison_status::due;
  else
    s.comparison = comparison_status::equal;
}

void derive_refunds(checkout& s) {
  s.refunded = s.sum_of(refund_status::succeeded);
  // A refund that was made at the provider becomes due, and one that was waived may succeed after all.
  s.refund_due = std::max(s.refund_due, std::min(s.committed(), s.price.amount));
  s.waived = std::min(s.waived, std::max<std::int64_t>(0, s.refund_due - s.committed()));
  s.refund_state = summary_of(s);
  derive_comparison(s);
}

void put_refund(checkout& s, const refund_entry& changed) {
  s.put(changed);
  derive_refunds(s);
}

void begin_session(checkout& s) {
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
void evolve(checkout& s, const checkout_voided&) { s = {}; }
void evolve(checkout& s, const hint_followed&) { ++s.hints; }
void evolve(checkout& s, const confirm_requested&) { s.is_confirmed = true; }
void evolve(checkout& s, const expiry_began&) { s = compose<checkout>(s, status{checkout_status::expiring}, page_url{}); }
void evolve(checkout& s, const checkout_closed& e) { s = compose<checkout>(s, e, page_url{}); }

void evolve(checkout& s, const checkout_opened& e) {
  s = compose<checkout>(s, e, status{checkout_status::open});
  begin_session(s);
}

void evolve(checkout& s, const session_noted& e) {
  s.session_id = e.session_id;
  begin_session(s);
}

void evolve(checkout& s, const session_ended& e) {
  if (!e.reason.empty()) s.reason = e.reason;
  end_session(s);
}

void evolve(checkout& s, const checkout_paid& e) {
  s = compose<checkout>(s, e, status{checkout_status::paid}, reason{});
  end_session(s);
  derive_comparison(s);
}

void evolve(checkout& s, const checkout_paid_late& e) {
  s = compose<checkout>(s, e);
  end_session(s);
  derive_comparison(s);
}

void evolve(checkout& s, const payment_revoked& e) {
  s = compose<checkout>(s, e);
  s.is_revoked = true;
}

void evolve(checkout& s, const refund_requested& e) {
  s.refund_due = e.refund_due;
  put_refund(s, e.refund);
}

void evolve(checkout& s, const refund_unsettled& e) { put_refund(s, e.refund); }
void evolve(checkout& s, const refund_succeeded& e) { put_refund(s, e.refund); }

void evolve(checkout& s, const refund_failed& e) {
  s.reason = e.reason;
  put_refund(s, e.refund);
}

void evolve(checkout& s, const refund_waived&) {
  s.waived += outstanding(s);
  derive_refunds(s);
}

void evolve(checkout& s, const payment_compared& e) {
  s.accounted_payment = {s.accounted_payment.ours + e.ours, s.accounted_payment.theirs + e.theirs};
  derive_comparison(s);
}

void evolve(checkout& s, const refunds_compared& e) {
  s.accounted_refunds = {s.accounted_refunds.ours + e.ours, s.accounted_refunds.theirs + e.theirs};
  derive_comparison(s);
}

}  // namespace crema::payments
