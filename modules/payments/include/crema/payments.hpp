// Payments through Stripe or Toss Payments, for any system. docs/reference/payments.md is the reference.
//
//   payments::declare(s, "/shop/?order={id}");
//   s.context<order>(…).asks<payments::open_checkout>();
//   s.whenever<payments::checkout_opened>().tell<show_payment_page>();
//   s.whenever<payments::checkout_paid>().tell<confirm_order>();
//   s.whenever<payments::checkout_closed>().tell<drop_order>();
//   s.whenever<order_canceled>().tell<payments::cancel_checkout>();
//
//   if (payments::has_provider(g) && !g.reply<payments::checkout_requested>()) return payments::ask_for_payment(g, sum, "Tea");
//
// A checkout has the id of the aggregate that asked for it, so only one context of a system may open checkouts. A checkout records at most
// one of checkout_paid and checkout_closed.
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
/// invariants, and the settings payment.*.
///
/// `return_path` is the default of payment.returnPath: the page to which a customer returns from the provider. "{id}" in the path is
/// replaced by the checkout's id.
void declare(system_builder& s, std::string return_path);

/// Whether the setting payment.provider names a provider. Without one, open_checkout is rejected.
bool has_provider(const given& g);
/// Whether the amount is below the provider's published minimum. The provider may still reject a larger amount; the checkout then fails
/// with payment_failure::amount_too_small.
bool is_below_minimum(const given& g, const money& amount);

/// Begins the payment of an order. Send it as an ask (a command whose reply the sender awaits); the reply is checkout_requested. The
/// command is rejected as invalid if the provider does not accept the amount or its currency. It is rejected as overloaded while the
/// provider's circuit breaker is open or its calls are paused.
struct open_checkout : command<"open_checkout", price, description, or_default<tax_free>> {};
/// Closes an unpaid checkout, or refunds the remainder of a paid one. Also send it for a payment that the system cannot accept. It is never
/// rejected.
struct cancel_checkout : command<"cancel_checkout"> {};
/// A refund that a manager requests. The order learns of it through takings_adjusted or checkout_refunded. The command is rejected if the
/// checkout is unpaid, or if the amount exceeds what has not been refunded yet.
struct refund_checkout : command<"refund_checkout", refund_amount> {};
/// For policies: raises the order's total refund to `refund_due`, at most to the price, and refunds the increase. For example, 300 followed
/// by 500 refunds 300 and then 200. The command is never rejected.
struct refund_checkout_up_to : command<"refund_checkout_up_to", refund_due, or_default<tax_free_due>> {};

/// Returns a decision that asks open_checkout. If the provider does not accept the amount, returns a rejection that names `field`, which
/// should be a field of your own command.
result<outcome> ask_for_payment(const given& g, money amount, std::string what_is_bought, std::string field = "price",
                                tax_free exempt = {});

struct checkout_requested
    : event<"CheckoutRequested", provider, or_default<mode>, reference, price, or_default<tax_free>, description, expires_at> {};
/// The payment page is ready: send the customer to `page_url`. The event is recorded again, with a new page, after a decline has ended the
/// provider's session.
struct checkout_opened : event<"CheckoutOpened", session_id, page_url, expires_at> {};
/// An attempt to pay was declined. The customer can try again, unless checkout_closed follows.
struct payment_declined : event<"PaymentDeclined", failure, reason> {};
/// The provider collected the payment before the checkout closed.
struct checkout_paid : event<"CheckoutPaid", payment_id, price, session_id> {};
/// The checkout ended unpaid, as Expired, Canceled or Failed. A payment that still arrives is refunded.
struct checkout_closed : event<"CheckoutClosed", status<checkout_status>, or_default<failure>, reason> {};

/// The provider collected the payment after checkout_closed. The checkout refunds it.
struct checkout_paid_late : event<"CheckoutPaidLate", payment_id, price, session_id> {};

/// A checkout that was already paid has been canceled by cancel_checkout. The event is recorded once, even if nothing is left to refund.
struct payment_revoked : event<"PaymentRevoked", price> {};

/// The whole remaining price has been refunded, in one of two ways: a manager requested the refund, or a manager accepted a refund that was
/// made in the provider's dashboard. Your system should reverse the rest of the order.
struct checkout_refunded : event<"CheckoutRefunded", price> {};
/// The totals of the returned, pending and failed refunds have changed. Show these totals to the customer.
struct refund_balance_changed : event<"RefundBalanceChanged", refund_balance> {};

// A payment that belongs to no order gets a checkout of its own, which can also record the following events. The id of such a checkout is
// 2^48 or more, and matches no order.

/// A manager's decision has changed the takings, the amount that the system counts as received. A system that keeps accounts should record
/// the adjustment. The event also reports a change of `loss`, which is money that the customer has got back beyond the price. If only the
/// loss has changed, the adjustment's amount is 0.
struct takings_adjusted : event<"TakingsAdjusted", adjustment, status<checkout_status>, mode, payment_id> {};
/// Reports by how much the takings (the money counted as received) and the provider's net amount have changed, for any cause other than
/// checkout_paid. Invariants use the event to compare the two sums.
struct balance_changed : event<"PaymentBalanceChanged", payment_balance, status<checkout_status>> {};

/// The checkout has decided to send a refund. A retry of a failed refund is recorded as a new refund.
struct refund_requested : event<"RefundRequested", refund> {};
/// The refund is not sent, because the customer may already have received the money in another way. The amount stays due, and is listed as
/// an open item for a manager to resolve.
struct refund_held : event<"RefundHeld", refund> {};
/// The refund has no final result yet: its status is now Pending or Unknown.
struct refund_unsettled : event<"RefundUnsettled", refund> {};
/// The provider has completed a refund. The event is also recorded for a refund that was made directly at the provider.
struct refund_succeeded : event<"RefundSucceeded", refund> {};
/// A refund has failed, which can happen up to 30 days after the provider has reported its success. The amount stays due, and is listed as
/// an open item for a manager to resolve.
struct refund_failed : event<"RefundFailed", refund, reason> {};
/// A manager confirmed that the amount due was repaid in another way.
struct refund_waived : event<"RefundWaived"> {};

}  // namespace crema::payments
