// The payment of one order, under the order's number. It counts the amount as a sale before it is approved.
//
// Pure; called by the payment's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::cafeteria {

enum class payment_status : std::uint8_t { payment_approved, payment_canceled };
constexpr auto texts(payment_status) { return one_of("PaymentApproved", "PaymentCanceled"); }

/// The provider has taken the money, so a cancel must give it back.
struct has_checkout {
  bool has_checkout = false;
  static field_list fields() { return {field<&has_checkout::has_checkout>("hasCheckout").hide()}; }
};

/// The order has lines. Its drink and its place in the report come from the till.
struct has_receipt {
  bool has_receipt = false;
  static field_list fields() { return {field<&has_receipt::has_receipt>("hasReceipt").hide()}; }
};

struct adjustment {
  std::optional<std::int64_t> adjustment{};
  static field_list fields() {
    return {
        amount<&adjustment::adjustment>("adjustment").omitted_if_null().described_as("The net change of amt from refunds and amendments.")};
  }
};

using payment_details = or_default<facts<has_receipt, adjustment>>;
using payment_facts = facts<order_id, phone_number, product_name, qty, amt, yyyymm, create_time, status<payment_status>>;

struct payment_approved : event<"PaymentApproved", payment_facts, day_of_month, hidden<contact>, has_checkout, payment_details> {};
struct payment_canceled : event<"PaymentCanceled", payment_facts, voided, day_of_month, has_checkout, payment_details> {};
struct payment_adjusted : event<"PaymentAdjusted", payment_facts, has_checkout, adjustment, difference> {};

// state. The hidden fields serve the ledger, and identify the sale that a cancel reduces.

struct payment : state<"payment", order_id, phone_number, amt, create_time, status<payment_status>, hidden<product_name>, hidden<qty>,
                       hidden<yyyymm>, voided, day_of_month, has_checkout, payment_details> {};

// A voided payment may be approved afresh: an order that was never recorded may leave its number to the next one.
inline void evolve(payment& s, const payment_approved& e) { s = compose<payment>(e, voided{false}); }

struct approve_payment
    : command<"approve_payment", order_id, phone_number, product_name, qty, amt, hidden<contact>, has_checkout, payment_details> {};
/// Undoes an approved payment whose order's chain failed.
struct void_payment : command<"void_payment", order_id> {};
/// The customer's cancel succeeded. The payment stays visible as canceled.
struct cancel_payment : command<"cancel_payment", order_id> {};
struct adjust_payment : command<"adjust_payment", difference> {};

result<outcome> decide(const payment&, const approve_payment&, const given&);  // nothing → asks count_sale → payment_approved
result<outcome> decide(const payment&, const void_payment&, const given&);     // PaymentApproved → payment_canceled, and archived
result<outcome> decide(const payment&, const cancel_payment&, const given&);   // PaymentApproved → payment_canceled
result<outcome> decide(const payment&, const adjust_payment&, const given&);   // PaymentApproved → payment_adjusted

}  // namespace crema::cafeteria
