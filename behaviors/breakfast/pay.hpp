// The payment of one order. It has the same id as its order. It is a participant in the order's transaction, and is reversed when the order
// is canceled.
//
// Pure; called by the payment's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::breakfast {

enum class pay_status : std::uint8_t { paid, canceled };
constexpr auto texts(pay_status) { return one_of("Paid", "Order Canceled-payment"); }

struct paid_order {
  std::int64_t order_id = 0;
  std::int64_t qty = 0;
  static field_list fields() {
    return {field<&paid_order::order_id>("orderid").described_as("The id of the order."),
            field<&paid_order::qty>("amout").described_as("The quantity paid for.")};
  }
};

struct amount {
  decimal amount{};
  static field_list fields() { return {field<&amount::amount>("amount").described_as("Quantity times price.")}; }
};

using pay_facts = facts<paid_order, amount, status<pay_status>, hidden<catalog_id>>;

struct paid : event<"Paid", pay_facts> {};
struct canceled : event<"Cancelled", pay_facts> {};

struct pay : state<"pay", pay_facts> {};

struct approve_pay : command<"approve_pay", qty, amount, catalog_id> {};
struct cancel_pay : command<"cancel_pay"> {};

// Records paid for a new payment.
result<outcome> decide(const pay&, const approve_pay&, const given&);
// Records canceled, unless the payment is already canceled.
result<outcome> decide(const pay&, const cancel_pay&, const given&);

}  // namespace crema::breakfast
