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

/// Adds the contexts "checkout", "paymentAccount", "reconciliation" and "accountMovement", the external services "stripe" and "toss", their
/// books, and the settings payment.*. `return_path` is the default of payment.returnPath: the page to which a customer returns from the
/// provider.
/// "{number}" in it stands for the checkout's number.
void declare(system_builder& s, std::string return_path);

/// Whether the setting payment.provider names a provider. Without one, open_checkout is refused.
bool has_provider(const given& g);
/// Whether the amount is below the provider's published minimum. It may also refuse a larger one: see payment_failure.
bool is_below_minimum(const given& g, const money& amount);

/// Send it as an ask. The reply is checkout_requested. It is refused as invalid if the provider does not
/// accept the amount or its currency, and as overloaded while the provider's circuit is open or its calls are paused.
struct open_checkout : command<"open_checkout", price, description, or_default<tax_free>> {};
/// Closes an unpaid checkout, or refunds the remainder of a paid one. Also send it for a payment that the system cannot accept. It is never
/// rejected.
struct cancel_checkout : command<"cancel_checkout"> {};
/// A manager's refund, which the order learns of by takings_adjusted or checkout_refunded. Rejected if the checkout is unpaid, or if the
/// amount exceeds the remainder.
struct refund_checkout : command<"refund_checkout", refund_amount> {};
/// For policies: raises the total that the order returns to this amount, at most the price. It is never rejected.
struct refund_checkout_up_to : command<"refund_checkout_up_to", refund_due, or_default<tax_free_due>> {};

/// Asks open_checkout. `field` names the amount in a refusal: the field of the system's own request.
result<outcome> ask_for_payment(const given& g, money amount, std::string what_is_bought, std::string field = "price",
                                tax_free exempt = {});

struct checkout_requested
    : event<"CheckoutRequested", provider, or_default<mode>, reference, price, or_default<tax_free>, description, expires_at> {};
/// Send the customer to the page. It is recorded again, with another page, after a decline that ended the provider's session.
struct checkout_opened : event<"CheckoutOpened", session_id, page_url, expires_at> {};
/// An attempt to pay was declined. The customer can try again, unless checkout_closed follows.
struct payment_declined : event<"PaymentDeclined", failure, reason> {};
/// The provider collected the payment before the checkout closed.
struct checkout_paid : event<"CheckoutPaid", payment_id, price, session_id> {};
/// It ended unpaid: Expired, Canceled or Failed. A payment that still arrives is refunded.
struct checkout_closed : event<"CheckoutClosed", status<checkout_status>, or_default<failure>, reason> {};

/// The provider collected the payment after checkout_closed. The checkout refunds it.
struct checkout_paid_late : event<"CheckoutPaidLate", payment_id, price, session_id> {};

/// cancel_checkout arrived after checkout_paid. It is recorded once, even if nothing is left to refund.
struct payment_revoked : event<"PaymentRevoked", price> {};

/// A manager has refunded all that was left of the order, or has accepted such a refund. Take the rest of the order back.
struct checkout_refunded : event<"CheckoutRefunded", price> {};
/// Show these totals to the customer.
struct refund_balance_changed : event<"RefundBalanceChanged", refund_balance> {};

// A checkout without an order records the following events, too. Its number is 2^48 or more, and is no order's.

/// The takings have changed by a manager's decision. A system that keeps accounts enters the amount. That is 0 if only `loss` has changed.
struct takings_adjusted : event<"TakingsAdjusted", adjustment, status<checkout_status>, mode, payment_id> {};
/// For books: by how much the balance has changed, for any cause but checkout_paid.
struct balance_changed : event<"PaymentBalanceChanged", payment_balance, status<checkout_status>> {};

/// A retry of a failed refund is a new refund.
struct refund_requested : event<"RefundRequested", refund> {};
/// It is not sent, since the customer may have the money already. The amount stays due, as an open item.
struct refund_held : event<"RefundHeld", refund> {};
/// It is now Pending or Unknown.
struct refund_unsettled : event<"RefundUnsettled", refund> {};
/// Also recorded for a refund that was made directly at the provider.
struct refund_succeeded : event<"RefundSucceeded", refund> {};
/// It may follow refund_succeeded, by up to 30 days. The amount stays due, as an open item.
struct refund_failed : event<"RefundFailed", refund, reason> {};
/// A manager confirmed that the amount due was repaid in another way.
struct refund_waived : event<"RefundWaived"> {};

}  // namespace crema::payments
