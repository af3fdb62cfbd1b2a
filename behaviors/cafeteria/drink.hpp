// The drink of one order, under the order's number. The barista accepts it and makes it.
//
// Pure; called by the drink's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::cafeteria {

enum class drink_status : std::uint8_t { payment_approved, receipted, made, drink_canceled };
constexpr auto texts(drink_status) { return one_of("PaymentApproved", "Receipted", "Made", "DrinkCanceled"); }

/// False: the cancel came before the drink itself.
struct was_known {
  bool was_known = false;
  static field_list fields() { return {field<&was_known::was_known>("wasKnown").hide()}; }
};

using drink_facts = facts<order_id, phone_number, product_name, qty, create_time, status<drink_status>>;

struct drink_ordered : event<"DrinkOrdered", drink_facts> {};
struct receipted : event<"Receipted", drink_facts> {};
struct made : event<"Made", drink_facts> {};
struct drink_canceled : event<"DrinkCanceled", drink_facts, was_known> {};
/// The drink is unchanged, and the order must revert its cancellation.
struct cancel_failed : event<"CancelFailed", drink_facts, cancel_attempt> {};

/// Its cancel_attempt is the last one that was answered with cancel_failed.
struct drink : state<"drink", drink_facts, cancel_attempt> {};

struct make_drink : command<"make_drink", order_id, phone_number, product_name, qty> {};
struct receipt_drink : command<"receipt_drink"> {};
struct finish_drink : command<"finish_drink"> {};
/// The customer canceled the order. Carries the order, so that the cancel can come before the drink itself.
struct cancel_drink : command<"cancel_drink", order_id, phone_number, product_name, qty, cancel_attempt> {};

result<outcome> decide(const drink&, const make_drink&, const given&);     // nothing → drink_ordered
result<outcome> decide(const drink&, const receipt_drink&, const given&);  // PaymentApproved → receipted
result<outcome> decide(const drink&, const finish_drink&, const given&);   // Receipted → made
result<outcome> decide(const drink&, const cancel_drink&, const given&);   // PaymentApproved → drink_canceled; started → cancel_failed

}  // namespace crema::cafeteria
