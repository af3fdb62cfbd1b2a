// The drink of one order. It has the same id as its order. The barista first accepts it ("Receipted"), and then makes it.
//
// Pure; called by the drink's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::cafeteria {

enum class drink_status : std::uint8_t { payment_approved, receipted, made, drink_canceled };
constexpr auto texts(drink_status) { return one_of("PaymentApproved", "Receipted", "Made", "DrinkCanceled"); }

/// Whether the drink existed when it was canceled. False if cancel_drink arrived before make_drink.
struct was_known {
  bool was_known = false;
  static field_list fields() { return {field<&was_known::was_known>("wasKnown").hide()}; }
};

using drink_facts = facts<order_id, phone_number, product_name, qty, create_time, status<drink_status>>;

struct drink_ordered : event<"DrinkOrdered", drink_facts> {};
struct receipted : event<"Receipted", drink_facts> {};
struct made : event<"Made", drink_facts> {};
struct drink_canceled : event<"DrinkCanceled", drink_facts, was_known> {};
/// The cancellation came too late, because the barista has started the drink. The drink is unchanged, and the order must revert its
/// cancellation.
struct cancel_failed : event<"CancelFailed", drink_facts, cancel_attempt> {};

/// In this state, cancel_attempt is the number of the last attempt that was answered with cancel_failed.
struct drink : state<"drink", drink_facts, cancel_attempt> {};

struct make_drink : command<"make_drink", order_id, phone_number, product_name, qty> {};
struct receipt_drink : command<"receipt_drink"> {};
struct finish_drink : command<"finish_drink"> {};
/// The customer has canceled the order. The command carries the order's details, because it may arrive before make_drink, and must then
/// create the drink.
struct cancel_drink : command<"cancel_drink", order_id, phone_number, product_name, qty, cancel_attempt> {};

// Records drink_ordered, unless the drink already exists.
result<outcome> decide(const drink&, const make_drink&, const given&);
// Records receipted if the drink is in the status PaymentApproved.
result<outcome> decide(const drink&, const receipt_drink&, const given&);
// Records made if the drink is in the status Receipted.
result<outcome> decide(const drink&, const finish_drink&, const given&);
// Records drink_canceled if the barista has not started the drink, and cancel_failed otherwise.
result<outcome> decide(const drink&, const cancel_drink&, const given&);

}  // namespace crema::cafeteria
