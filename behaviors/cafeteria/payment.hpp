// The payment of one order, under the order's number. It counts the amount as a sale before it is approved.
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

/// The hidden fields serve the ledger, and identify the sale that a cancel reduces.
struct payment : state<"payment", order_id, phone_number, amt, create_time, status<payment_status>, hidden<product_name>, hidden<qty>,
                       hidden<yyyymm>> {};

struct approve_payment : command<"approve_payment", order_id, phone_number, product_name, qty, amt> {};
/// The customer's cancel succeeded. The payment stays visible as canceled.
struct cancel_payment : command<"cancel_payment", order_id> {};

result<outcome> decide(const payment&, const approve_payment&, const given&);  // nothing → asks count_sale → payment_approved
result<outcome> decide(const payment&, const cancel_payment&, const given&);   // PaymentApproved → payment_canceled

}  // namespace crema::cafeteria
