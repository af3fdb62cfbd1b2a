// The payment of one order at a provider, under the order's number. docs/payments.md has its life cycle.
//
// Pure; called by the checkout's entity, one message at a time. Statements may come twice, late and in any order.
#pragma once

#include <cstdint>

#include <crema/payments.hpp>
#include "modules/payments/calls.hpp"
#include "modules/payments/refund_ledger.hpp"

namespace crema::payments {

inline constexpr std::int64_t sessions_max = 10;          ///< of one checkout: a decline may end one
inline constexpr std::int64_t hints_max = 30;             ///< hints that trigger a query, per checkout; polling continues
inline constexpr std::size_t requested_refunds_max = 50;  ///< refund_checkout leaves room in the list for a cancel and for retries

enum class refund_summary : std::uint8_t { none, pending, unknown, failed, succeeded };
constexpr auto texts(refund_summary) { return one_of("None", "Pending", "Unknown", "Failed", "Succeeded"); }

/// The comparison with the provider's records. None: nothing is paid. Due: the next reconciliation compares it.
enum class comparison_status : std::uint8_t { none, due, equal, different };
constexpr auto texts(comparison_status) { return one_of("None", "Due", "Equal", "Different"); }

/// One line of a book: the checkout's amount and the provider's amount.
struct amounts {
  std::int64_t ours = 0, theirs = 0;
  static field_list fields() { return {field<&amounts::ours>("ours"), field<&amounts::theirs>("theirs")}; }
  friend bool operator==(const amounts&, const amounts&) = default;
};

struct checkout_voided : event<"CheckoutVoided"> {};
struct expiry_began : event<"CheckoutExpiryBegan"> {};
/// Of a session whose page is not shown.
struct session_noted : event<"PaymentSessionNoted", session_id> {};
struct session_ended : event<"PaymentSessionEnded", reason> {};
struct hint_followed : event<"PaymentHintFollowed"> {};
struct confirm_requested : event<"PaymentConfirmRequested"> {};
struct result_unknown : event<"PaymentResultUnknown", reason> {};
/// The statement names this checkout's number, but is about another payment.
struct payment_unmatched : event<"PaymentUnmatched", statement> {};
/// By how much the amounts have changed since the comparison before.
struct payment_compared : event<"PaymentCompared", amounts> {};
struct refunds_compared : event<"RefundsCompared", amounts> {};

struct checkout_progress {
  std::int64_t refunded = 0, waived = 0;
  refund_summary refund_state = refund_summary::none;
  comparison_status comparison = comparison_status::none;
  amounts accounted_payment{}, accounted_refunds{};
  std::int64_t sessions = 0, hints = 0;
  bool is_revoked = false;
  bool has_live_session = false;  ///< money may still come through session_id

  static field_list fields() {
    using p = checkout_progress;
    return {field<&p::refunded>("refunded").described_as("The sum of the refunds that have succeeded."),
            field<&p::waived>("waived").described_as("The amount of failed refunds that the shop has returned in another way."),
            field<&p::refund_state>("refundStatus").described_as("Failed: a manager has to retry or waive what is due."),
            field<&p::comparison>("comparison").described_as("With the provider's records."),
            field<&p::accounted_payment>("bookedPayment").hide(),
            field<&p::accounted_refunds>("bookedRefunds").hide(),
            field<&p::sessions>("sessions").hide(),
            field<&p::hints>("hints").hide(),
            field<&p::is_revoked>("isRevoked").hide(),
            field<&p::has_live_session>("hasLiveSession").hide()};
  }
};

struct checkout : state<"checkout", status<checkout_status>, provider, reference, price, description, expires_at, page_url, session_id,
                        payment_id, reason, refund_due, refund_ledger, checkout_progress, is_confirmed> {};

/// It was voided, or has only passed on statements about other payments.
inline bool archived(const checkout& s) { return s.reference.empty(); }
/// Whether it has recorded neither checkout_paid nor checkout_closed.
inline bool is_waiting(const checkout& s) { return s.status <= checkout_status::expiring; }
inline bool is_paid(const checkout& s) { return !s.payment_id.empty(); }
/// The amount still due because of failed refunds.
inline std::int64_t outstanding(const checkout& s) { return s.refund_due - s.waived - s.committed(); }

void evolve(checkout&, const checkout_requested&);
void evolve(checkout&, const checkout_voided&);
void evolve(checkout&, const checkout_opened&);
void evolve(checkout&, const session_noted&);
void evolve(checkout&, const session_ended&);
void evolve(checkout&, const hint_followed&);
void evolve(checkout&, const confirm_requested&);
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
void evolve(checkout&, const refunds_compared&);
inline void evolve(checkout&, const payment_unmatched&) {}

struct expire_checkout : command<"expire_checkout"> {};
struct poll_checkout : command<"poll_checkout"> {};
struct is_about_refund {
  bool is_about_refund = false;
  static field_list fields() { return {field<&is_about_refund::is_about_refund>("isAboutRefund")}; }
};
/// From a browser or an unsigned webhook: only a reason to ask the provider.
struct follow_hint : command<"follow_payment_hint", reference, is_about_refund> {};
/// Sent if a reconciliation found no match. The checkout then queries the provider itself.
struct audit_checkout : command<"audit_checkout"> {};
struct retry_refund : command<"retry_refund"> {};
struct waive_refund : command<"waive_refund"> {};

result<outcome> decide(const checkout&, const open_checkout&, const given&);
result<outcome> decide(const checkout&, const void_checkout&, const given&);
result<outcome> decide(const checkout&, const cancel_checkout&, const given&);
result<outcome> decide(const checkout&, const expire_checkout&, const given&);
result<outcome> decide(const checkout&, const poll_checkout&, const given&);
result<outcome> decide(const checkout&, const follow_hint&, const given&);
result<outcome> decide(const checkout&, const note_statement&, const given&);
result<outcome> decide(const checkout&, const audit_checkout&, const given&);
result<outcome> decide(const checkout&, const refund_checkout&, const given&);
result<outcome> decide(const checkout&, const refund_checkout_up_to&, const given&);
result<outcome> decide(const checkout&, const retry_refund&, const given&);
result<outcome> decide(const checkout&, const waive_refund&, const given&);

}  // namespace crema::payments
