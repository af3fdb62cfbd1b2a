// Payments through Stripe or Toss Payments, for any system. docs/payments.md is the reference.
//
//   payments::declare(s, "/shop/?order={number}");
//   s.context<order>(…).asks<payments::open_checkout>();
//   s.whenever<payments::checkout_opened>().tell<show_payment_page>();
//   s.whenever<payments::checkout_paid>().tell<confirm_order>();
//   s.whenever<payments::checkout_closed>().tell<drop_order>();
//   s.whenever<order_canceled>().tell<payments::cancel_checkout>();
//
//   if (payments::has_provider(g) && !g.reply<payments::checkout_requested>()) return payments::ask_for_payment(g, sum, "Tea");
//
// A checkout has the number of the aggregate that asked for it, so only one context of a system can ask. It records at most one of
// checkout_paid and checkout_closed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <crema/decider.hpp>
#include <crema/money.hpp>
#include <crema/payments/fields.hpp>

namespace crema {
class system_builder;
}

namespace crema::payments {

/// Adds the contexts "checkout", "reconciliation" and "unmatchedPayment", the external services "stripe" and "toss", their books, and the
/// settings payment.*. `return_path` is the default of payment.returnPath: the page to which a customer returns from the provider.
/// "{number}" in it stands for the checkout's number.
void declare(system_builder& s, std::string return_path);

/// Whether the setting payment.provider names a provider. Without one, open_checkout is refused.
bool has_provider(const given& g);

/// Send it as an ask, with void_checkout as its undo. The reply is checkout_requested. It is refused as invalid if the provider does not
/// accept the amount or its currency, and as overloaded while the provider's circuit is open or its calls are paused.
struct open_checkout : command<"open_checkout", price, description> {};
struct void_checkout : command<"void_checkout"> {};
/// Closes an unpaid checkout, or refunds the remainder of a paid one. Also send it for a payment that the system cannot accept. It is never
/// rejected.
struct cancel_checkout : command<"cancel_checkout"> {};
/// Rejected if the checkout is unpaid, or if the amount exceeds the remainder.
struct refund_checkout : command<"refund_checkout", refund_amount> {};
/// For policies: raises the refunded total to this amount, at most the price. The total includes all other refunds. It is never rejected.
struct refund_checkout_up_to : command<"refund_checkout_up_to", refund_due> {};

/// Asks open_checkout with its undo. `field` names the amount in a refusal: the field of the system's own request.
result<outcome> ask_for_payment(const given& g, money amount, std::string what_is_bought, std::string field = "price");

struct checkout_requested : event<"CheckoutRequested", provider, reference, price, description, expires_at> {};
/// Send the customer to the page. It is recorded again, with another page, after a decline that ended the provider's session.
struct checkout_opened : event<"CheckoutOpened", session_id, page_url, expires_at> {};
/// The provider collected the payment before the checkout closed.
struct checkout_paid : event<"CheckoutPaid", payment_id, price, session_id> {};
/// It ended unpaid: Expired, Canceled or Failed. A payment that still arrives is refunded.
struct checkout_closed : event<"CheckoutClosed", status<checkout_status>, reason> {};

/// The provider collected the payment after checkout_closed. The checkout refunds it.
struct checkout_paid_late : event<"CheckoutPaidLate", payment_id, price, session_id> {};

/// cancel_checkout arrived after checkout_paid. It is recorded once, even if nothing is left to refund.
struct payment_revoked : event<"PaymentRevoked", price> {};

/// The refund's call is recorded. A retry of a failed refund is a new refund.
struct refund_requested : event<"RefundRequested", refund, refund_due, refund_balance> {};
/// It is now Pending or Unknown.
struct refund_unsettled : event<"RefundUnsettled", refund, refund_balance> {};
/// Also recorded for a refund that was made directly at the provider.
struct refund_succeeded : event<"RefundSucceeded", refund, refund_balance> {};
/// It may follow refund_succeeded, by up to 30 days. The amount stays due until a manager retries or waives it.
struct refund_failed : event<"RefundFailed", refund, reason, refund_balance> {};
/// A manager confirmed that the amount due from failed refunds was repaid in another way.
struct refund_waived : event<"RefundWaived", refund_balance> {};
/// The whole price has been returned. If one of the refunds fails later and is retried, this is recorded again.
struct checkout_refunded : event<"CheckoutRefunded", price> {};

}  // namespace crema::payments
