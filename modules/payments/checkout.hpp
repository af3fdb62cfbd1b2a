// The payment of one order at a provider, under the order's number. A payment that belongs to no order gets a checkout of its own.
// docs/payments.md has the life cycle.
//
// Pure; called by the checkout's entity, one message at a time. Statements may come twice, late and in any order.
#pragma once

#include <algorithm>
#include <cstdint>

#include <crema/payments.hpp>
#include "modules/payments/calls.hpp"
#include "modules/payments/payment_book.hpp"

namespace crema::payments {

inline constexpr std::int64_t sessions_max = 10;          ///< that one checkout requests: a decline or an error may end one
inline constexpr std::int64_t confirms_max = 3;           ///< that end with an error, before the checkout gives up
inline constexpr std::int64_t hints_max = 30;             ///< hints that trigger a query, per checkout; polling continues
inline constexpr std::size_t passed_on_max = 10;          ///< other payments under its reference; after these, it accepts none
inline constexpr std::size_t requested_refunds_max = 50;  ///< refund_checkout leaves room in the list for a cancel and for retries

enum class refund_summary : std::uint8_t { none, pending, unknown, failed, succeeded, held };
constexpr auto texts(refund_summary) { return one_of("None", "Pending", "Unknown", "Failed", "Succeeded", "Held"); }

struct expiry_began : event<"CheckoutExpiryBegan"> {};
/// Of a session whose page is not shown.
struct session_noted : event<"PaymentSessionNoted", session_id> {};
struct session_ended : event<"PaymentSessionEnded", reason> {};
struct session_requested : event<"PaymentSessionRequested", attempt> {};
struct hint_followed : event<"PaymentHintFollowed"> {};
struct confirm_requested : event<"PaymentConfirmRequested"> {};
/// The provider had nothing to confirm.
struct confirm_refused : event<"PaymentConfirmRefused"> {};
/// The provider has answered with an error, which does not say whether it has taken the money.
struct confirm_failed : event<"PaymentConfirmFailed", failure, reason> {};
struct tax_free_due_raised : event<"TaxFreeDueRaised", tax_free_due> {};
struct result_unknown : event<"PaymentResultUnknown", reason> {};
/// The statement names this checkout's number, but is about another payment.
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

/// What follows from the payment's book.
struct book_summary {
  std::int64_t refunded = 0;
  refund_summary refund_state = refund_summary::none;
  dispute_status dispute_state = dispute_status::none;
  payment_balance balance{};

  static field_list fields() {
    using b = book_summary;
    return {field<&b::refunded>("refunded").described_as("The sum of the refunds that have succeeded."),
            field<&b::refund_state>("refundStatus").described_as("Failed, Held: a manager has to resolve an open item."),
            field<&b::dispute_state>("disputeStatus").described_as("Of the most urgent dispute."), field<&b::balance>("balance")};
  }
};

struct checkout_progress {
  std::int64_t sessions = 0, hints = 0, failed_confirms = 0;
  bool is_revoked = false;
  bool has_live_session = false;         ///< money may still come through session_id
  bool is_page_shown = false;            ///< of session_id
  std::vector<std::string> passed_on{};  ///< payments under its reference that have checkouts of their own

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
    : state<"checkout", payment_book, provider, reference, description, expires_at, page_url, session_id, payment_id, reason, book_summary,
            comparison, open_items, checkout_progress, mode, failure, tax_free, tax_free_due, attempt, is_confirmed> {};

/// It has only passed on statements about other payments.
inline bool archived(const checkout& s) { return s.provider.empty(); }
/// Whether it has recorded neither checkout_paid nor checkout_closed.
inline bool is_waiting(const checkout& s) { return s.status <= checkout_status::expiring; }
inline bool is_paid(const checkout& s) { return !s.payment_id.empty(); }
inline bool was_passed_on(const checkout& s, const std::string& payment) {
  return s.passed_on.size() >= passed_on_max || std::ranges::count(s.passed_on, payment) > 0;
}

/// The number of a checkout without an order. It is a hash of the provider's id, since a lost order's number may be reused. FROZEN.
std::uint64_t unmatched_number(const provider_statement& told);

void evolve(checkout&, const checkout_requested&);
void evolve(checkout&, const checkout_opened&);
void evolve(checkout&, const session_noted&);
void evolve(checkout&, const session_ended&);
void evolve(checkout&, const hint_followed&);
void evolve(checkout&, const confirm_requested&);
void evolve(checkout&, const confirm_refused&);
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
// These only report to others.
inline void evolve(checkout&, const page_acknowledged&) {}
inline void evolve(checkout&, const refund_balance_changed&) {}

struct expire_checkout : command<"expire_checkout"> {};
struct poll_checkout : command<"poll_checkout"> {};
struct renew_session : command<"renew_payment_session"> {};
struct repeat_confirm : command<"repeat_payment_confirm"> {};
/// From a browser: the customer has agreed to pay. The provider verifies this when the payment is confirmed.
struct note_authorized : command<"note_payment_authorized", reference, session_id, price> {};
/// From a browser. It is safe to believe: a session that is never confirmed takes no money.
struct note_declined : command<"note_payment_declined", reference, attempt, reason> {};
struct is_about_refund {
  bool is_about_refund = false;
  static field_list fields() { return {field<&is_about_refund::is_about_refund>("isAboutRefund")}; }
};
/// From a browser or an unsigned webhook: only a reason to ask the provider.
struct follow_hint : command<"follow_payment_hint", reference, is_about_refund> {};
/// Sent if a reconciliation found no match. The checkout then queries the provider itself.
struct audit_checkout : command<"audit_checkout", period> {};
/// It follows the statements of a page, and tells the reconciliation that the checkouts have kept up.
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
