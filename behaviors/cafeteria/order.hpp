// A customer's order. It is recorded only if its payment is approved. Canceling it starts a saga, which can still fail after the request
// was accepted.
//
// Pure; called by the order's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::cafeteria {

enum class order_status : std::uint8_t { ordered, order_canceled };
constexpr auto texts(order_status) { return one_of("Ordered", "OrderCanceled"); }

/// Each event carries the complete order, so that readers of the event feed need no other source.
using order_facts = facts<phone_number, product_name, qty, amt, create_time, status<order_status>>;

struct ordered : event<"Ordered", order_facts> {};
struct order_canceled : event<"OrderCanceled", order_facts, cancel_attempt> {};
struct order_cancel_reverted : event<"OrderCancelReverted", order_facts> {};

struct order : state<"order", order_facts, cancel_attempt> {};

struct place_order : command<"place_order", phone_number, product_name, qty, amt> {};
struct cancel_order : command<"cancel_order"> {};
struct revert_cancel : command<"revert_cancel", order_id, cancel_attempt> {};

// Asks the payment for approval, and then records ordered.
result<outcome> decide(const order&, const place_order&, const given&);
// Records order_canceled, unless the order is already canceled.
result<outcome> decide(const order&, const cancel_order&, const given&);
// Records order_cancel_reverted if the order is canceled, and the command refers to the latest attempt to cancel it.
result<outcome> decide(const order&, const revert_cancel&, const given&);

}  // namespace crema::cafeteria
