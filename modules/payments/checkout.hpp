// The aggregate "checkout": the payment of one order at a provider. A checkout has the id of its order. A payment that belongs to no order
// gets a separate checkout. docs/reference/payments.md describes the life cycle.
//
// These are pure functions, which the checkout's entity calls for one message at a time. The provider's reports (statements, see
// statement.hpp) may arrive twice, late and in any order.
#pragma once

#include <algorithm>
#include <cstdint>

#include <crema/payments.hpp>
#include "modules/payments/calls.hpp"
#include "modules/payments/payment_ledger.hpp"

namespace crema::payments {

/// The most payment sessions that one checkout requests. A decline or an error may end a session.
inline constexpr std::int64_t sessions_max = 10;
/// The most times that a request to confirm the payment may end with an error before the checkout fails.
inline constexpr std::int64_t confirms_max = 3;
/// The most times that one checkout queries the provider because of a hint (a returning browser or an unsigned webhook). Later hints are
/// ignored, and regular polling continues.
inline constexpr std::int64_t hints_max = 30;
/// A payment may carry a checkout's reference and still not match that checkout, for example because its price differs. The checkout
/// forwards such a payment to a separate checkout. After it has forwarded this many payments, the checkout no longer accepts any payment as
/// its own.
inline constexpr std::size_t passed_on_max = 10;
/// The most partial refunds that refund_checkout can make for one payment. The limit is below refunds_max, to leave room for a cancellation
/// and for retries.
inline constexpr std::size_t requested_refunds_max = 50;

enum class refund_summary : std::uint8_t { none, pending, unknown, failed, succeeded, held };
constexpr auto texts(refund_summary) { return one_of("None", "Pending", "Unknown", "Failed", "Succeeded", "Held"); }

struct expiry_began : event<"CheckoutExpiryBegan"> {};
/// The provider has created a payment session whose page is not shown to the customer, for example because the checkout has closed.
struct session_noted : event<"PaymentSessionNoted", session_id> {};
struct session_ended : event<"PaymentSessionEnded", reason> {};
struct session_requested : event<"PaymentSessionRequested", attempt> {};
struct hint_followed : event<"PaymentHintFollowed"> {};
struct confirm_requested : event<"PaymentConfirmRequested"> {};
/// The provider rejected the confirmation, because the customer had not approved the payment or the approval had expired.
struct confirm_rejected : event<"PaymentConfirmRejected"> {};
/// The provider answered the confirmation with an error that does not say whether the customer was charged.
struct confirm_failed : event<"PaymentConfirmFailed", failure, reason> {};
struct tax_free_due_raised : event<"TaxFreeDueRaised", tax_free_due> {};
struct result_unknown : event<"PaymentResultUnknown", reason> {};
/// A report from the provider was addressed to this checkout, but is about another payment. A policy (an event handler) forwards the report
/// to a separate checkout for that payment.
struct payment_unmatched : event<"PaymentUnmatched", statement> {};
struct unmatched_payment_found : event<"UnmatchedPaymentFound", provider, mode, reference, session_id, payment_id, price, precedes_lists> {
};
struct payment_compared : event<"PaymentCompared", charged> {};
struct payment_excluded : event<"PaymentExcluded"> {};
struct page_acknowledged : event<"MovementsPageAcknowledged", run, cursor> {};
struct refund_due_raised : event<"RefundDueRaised", refund_due, granted> {};
struct refund_sent : event<"RefundSent", refund> {};
struct refund_offset : event<"RefundOffset"> {};
struct dispute_changed : event<"DisputeChanged", dispute> {};
struct item_changed : event<"OpenItemChanged", item_change, mode, payment_id> {};
struct item_resolved : event<"OpenItemResolved", resolution_request> {};

/// Values that are derived from the payment's ledger (payment_ledger.hpp), so that clients can read and query them.
struct ledger_summary {
  std::int64_t refunded = 0;
  refund_summary refund_state = refund_summary::none;
  dispute_status dispute_state = dispute_status::none;
  payment_balance balance{};

  static field_list fields() {
    using b = ledger_summary;
    return {field<&b::refunded>("refunded").described_as("The sum of the refunds that have succeeded."),
            field<&b::refund_state>("refundStatus")
                .described_as("The combined status of the refunds. If it is Failed or Held, a manager has to resolve an open item."),
            field<&b::dispute_state>("disputeStatus").described_as("The status of the most urgent dispute."),
            field<&b::balance>("balance")};
  }
};

struct checkout_progress {
  std::int64_t sessions = 0, hints = 0, failed_confirms = 0;
  bool is_revoked = false;
  bool has_live_session = false;  ///< whether the session `session_id` can still be paid
  bool is_page_shown = false;     ///< whether the page of the session `session_id` was shown
  /// Payments that have this checkout's reference, but were forwarded to separate checkouts as unmatched.
  std::vector<std::string> passed_on{};

  static field_list fields() {
    using p = checkout_progress;
    return {field<&p::sessions>("sessions").hide(),
            field<&p::hints>("hints").hide(),
            field<&p::is_revoked>("isRevoked").hide(),
            field<&p::has_live_session>("hasLiveSession").hide(),
            field<&p::is_page_shown>("isPageShown").hide(),
            field<&p::passed_on>("passedOn").items(0, passed_on_max).hide(),
            field<&p::failed_confirms>("failedConfirms").hide()};
  }
};

struct checkout
    : state<"checkout", payment_ledger, provider, reference, description, expires_at, page_url, session_id, payment_id, reason,
            ledger_summary, comparison, open_items, checkout_progress, mode, failure, tax_free, tax_free_due, attempt, is_confirmed> {};

/// A checkout is archived if it was never opened, and so has no provider. Such a checkout exists only because it has forwarded reports
/// about other payments.
inline bool archived(const checkout& s) { return s.provider.empty(); }
/// Whether the checkout still waits for a payment: it has recorded neither checkout_paid nor checkout_closed.
inline bool is_waiting(const checkout& s) { return s.status <= checkout_status::expiring; }
inline bool is_paid(const checkout& s) { return !s.payment_id.empty(); }
inline bool was_forwarded(const checkout& s, const std::string& payment) {
  return s.passed_on.size() >= passed_on_max || std::ranges::count(s.passed_on, payment) > 0;
}

/// Returns the id of the checkout for a payment without an order. The id is a hash of the provider's payment id. The order id that the
/// payment names cannot be used: if a restore has lost that order, a new order may get the same id. FROZEN: the ids are stored.
std::uint64_t unmatched_id(const provider_statement& reported);

void evolve(checkout&, const checkout_requested&);
void evolve(checkout&, const checkout_opened&);
void evolve(checkout&, const session_noted&);
void evolve(checkout&, const session_ended&);
void evolve(checkout&, const hint_followed&);
void evolve(checkout&, const confirm_requested&);
void evolve(checkout&, const confirm_rejected&);
void evolve(checkout&, const confirm_failed&);
void evolve(checkout&, const expiry_began&);
void evolve(checkout&, const checkout_closed&);
void evolve(checkout&, const checkout_paid&);
void evolve(checkout&, const checkout_paid_late&);
void evolve(checkout&, const payment_revoked&);
void evolve(checkout&, const refund_requested&);
void evolve(checkout&, const refund_unsettled&);
void evolve(checkout&, const refund_succeeded&);
void evolve(checkout&, const refund_failed&);
void evolve(checkout&, const refund_waived&);
void evolve(checkout&, const payment_compared&);
void evolve(checkout&, const payment_unmatched&);
void evolve(checkout&, const unmatched_payment_found&);
void evolve(checkout&, const payment_excluded&);
void evolve(checkout&, const refund_due_raised&);
void evolve(checkout&, const refund_sent&);
void evolve(checkout&, const refund_held&);
void evolve(checkout&, const refund_offset&);
void evolve(checkout&, const dispute_changed&);
void evolve(checkout&, const item_resolved&);
// These events only trigger policies, and do not change the checkout's state.
inline void evolve(checkout&, const page_acknowledged&) {}
inline void evolve(checkout&, const refund_balance_changed&) {}

struct expire_checkout : command<"expire_checkout"> {};
struct poll_checkout : command<"poll_checkout"> {};
struct renew_session : command<"renew_payment_session"> {};
struct repeat_confirm : command<"repeat_payment_confirm"> {};
/// From a browser: the customer has agreed to pay. The provider verifies this when the payment is confirmed.
struct note_authorized : command<"note_payment_authorized", reference, session_id, price> {};
/// The customer's browser reports that the payment was declined. The report is not verified with the provider, because a false report only
/// leaves the session unconfirmed, which charges nothing.
struct note_declined : command<"note_payment_declined", reference, attempt, reason> {};
struct is_about_refund {
  bool is_about_refund = false;
  static field_list fields() { return {field<&is_about_refund::is_about_refund>("isAboutRefund")}; }
};
/// From a browser or an unsigned webhook. Neither is trusted, so the command only makes the checkout ask the provider.
struct follow_hint : command<"follow_payment_hint", reference, is_about_refund> {};
/// Makes the checkout query the provider about its payment. It is sent if a reconciliation (a comparison with the provider's list of
/// movements) found no matching entry.
struct audit_checkout : command<"audit_checkout", period> {};
/// Paces a reconciliation, which reads the provider's list of movements page by page. Each entry of a page is sent to its checkout, and
/// this command then goes to the checkout of the last entry. The next page is requested only after that checkout has handled the command,
/// so the reconciliation cannot run far ahead of the checkouts.
struct acknowledge_page : command<"acknowledge_movements_page", run, cursor> {};
struct resolve_item : command<"resolve_open_item", resolution_request> {};

result<outcome> decide(const checkout&, const open_checkout&, const given&);
result<outcome> decide(const checkout&, const cancel_checkout&, const given&);
result<outcome> decide(const checkout&, const expire_checkout&, const given&);
result<outcome> decide(const checkout&, const poll_checkout&, const given&);
result<outcome> decide(const checkout&, const renew_session&, const given&);
result<outcome> decide(const checkout&, const repeat_confirm&, const given&);
result<outcome> decide(const checkout&, const note_authorized&, const given&);
result<outcome> decide(const checkout&, const note_declined&, const given&);
result<outcome> decide(const checkout&, const follow_hint&, const given&);
result<outcome> decide(const checkout&, const note_statement&, const given&);
result<outcome> decide(const checkout&, const audit_checkout&, const given&);
result<outcome> decide(const checkout&, const refund_checkout&, const given&);
result<outcome> decide(const checkout&, const refund_checkout_up_to&, const given&);
result<outcome> decide(const checkout&, const acknowledge_page&, const given&);
result<outcome> decide(const checkout&, const resolve_item&, const given&);

}  // namespace crema::payments
