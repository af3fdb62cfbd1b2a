// The payment of one order. It has the same id as its order. It is approved only after its amount is counted as a sale, in the same
// transaction.
//
// Pure; called by the payment's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::cafeteria {

enum class payment_status : std::uint8_t { payment_approved, payment_canceled };
constexpr auto texts(payment_status) { return one_of("PaymentApproved", "PaymentCanceled"); }

using payment_facts = facts<order_id, phone_number, product_name, qty, amt, yyyymm, create_time, status<payment_status>>;

struct payment_approved : event<"PaymentApproved", payment_facts> {};
struct payment_canceled : event<"PaymentCanceled", payment_facts> {};

/// The hidden fields are needed when the payment is canceled: they identify the sale to reduce, and fill the row in the ledger of sales.
struct payment : state<"payment", order_id, phone_number, amt, create_time, status<payment_status>, hidden<product_name>, hidden<qty>,
                       hidden<yyyymm>> {};

struct approve_payment : command<"approve_payment", order_id, phone_number, product_name, qty, amt> {};
/// The cancellation of the order has succeeded. The payment stays visible, with the status PaymentCanceled.
struct cancel_payment : command<"cancel_payment", order_id> {};

// Asks the sale to count the amount, and then records payment_approved.
result<outcome> decide(const payment&, const approve_payment&, const given&);
// Records payment_canceled, unless the payment is already canceled.
result<outcome> decide(const payment&, const cancel_payment&, const given&);

}  // namespace crema::cafeteria
