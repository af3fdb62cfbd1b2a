// The parts of a checkout's decisions that apply after the payment: refunds, disputes and open items. checkout.cpp has the decisions that
// lead to the payment.
#pragma once

#include "modules/payments/checkout.hpp"
#include "modules/payments/step.hpp"

namespace crema::payments {

using checkout_step = step<checkout>;

/// Raises the order's total refund to `total`, and requests a refund of the increase. Does nothing if the total is already that high.
void refund_up_to(checkout_step& d, std::int64_t total, refund_cause cause);
/// Applies the provider's report about the checkout's payment, its refunds and its disputes.
void note_money(checkout_step& d, const provider_statement& reported);
/// Records events for what has changed since `before`: the takings (the money counted as received), the balance, and the open items
/// (differences that a manager must resolve). Call it at the end of every decision that may have changed the payment's ledger.
void post_changes(const checkout& before, checkout_step& d);

}  // namespace crema::payments
