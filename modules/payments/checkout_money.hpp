// The parts of a checkout's decisions that follow its payment. checkout.cpp has those that lead to it.
#pragma once

#include "modules/payments/checkout.hpp"
#include "modules/payments/step.hpp"

namespace crema::payments {

using checkout_step = step<checkout>;

/// Raises what the order returns to this total, and refunds the increase.
void refund_up_to(checkout_step& d, std::int64_t total, refund_cause cause);
/// Applies what the statement says about the checkout's payment, its refunds and its disputes.
void note_money(checkout_step& d, const provider_statement& told);
/// Ends every decision that may have changed the payment's book: records the changes of the takings, the balance and the open items.
void post_changes(const checkout& before, checkout_step& d);

}  // namespace crema::payments
