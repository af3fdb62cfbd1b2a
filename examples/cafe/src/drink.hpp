// The drink of one order, under the order's number. The barista accepts it and makes it.
//
// Pure; called by the drink's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "line.hpp"

namespace cafe {

enum class drink_status : std::uint8_t { payment_approved, receipted, made, drink_canceled, handed_over };
constexpr auto texts(drink_status) { return one_of("PaymentApproved", "Receipted", "Made", "DrinkCanceled", "HandedOver"); }

/// False: the cancel came before the drink itself.
struct was_known {
  bool was_known = false;
  static field_list fields() { return {field<&was_known::was_known>("wasKnown").hide()}; }
};

struct was_made {
  bool was_made = false;
  static field_list fields() { return {field<&was_made::was_made>("wasMade").hide()}; }
};

using drink_facts = facts<order_id, phone_number, product_name, qty, create_time, status<drink_status>, ticket>;

struct drink_ordered : event<"DrinkOrdered", drink_facts, hidden<contact>> {};
struct receipted : event<"Receipted", drink_facts> {};
struct made : event<"Made", drink_facts, hidden<contact>> {};
/// It was started by mistake, and waits to be started again.
struct put_back : event<"PutBack", drink_facts> {};
/// The customer has it.
struct handed_over : event<"HandedOver", drink_facts> {};
struct drink_canceled : event<"DrinkCanceled", drink_facts, was_known> {};
struct drink_voided : event<"DrinkVoided", drink_facts, was_made> {};
/// The drink is unchanged, and the order must revert its cancellation.
struct cancel_failed : event<"CancelFailed", drink_facts, cancel_attempt> {};

// state. Its cancel_attempt is the last one that was answered with cancel_failed.

struct drink : state<"drink", drink_facts, cancel_attempt, hidden<contact>> {};

struct make_drink : command<"make_drink", order_id, phone_number, product_name, qty, ticket, hidden<contact>> {};
struct receipt_drink : command<"receipt_drink"> {};
struct finish_drink : command<"finish_drink"> {};
struct put_back_drink : command<"put_back_drink"> {};
struct hand_over_drink : command<"hand_over_drink"> {};
/// The customer canceled the order. Carries the order, so that the cancel can come before the drink itself.
struct cancel_drink : command<"cancel_drink", order_id, phone_number, product_name, qty, cancel_attempt, ticket> {};
/// Staff voided the order and returned the money. It cannot fail, even if the drink was finished after confirm_unmade.
struct void_drink : command<"void_drink"> {};
// The order asks these before a void and before a refund. They record nothing.
struct confirm_unmade : command<"confirm_unmade", language> {};
struct confirm_made : command<"confirm_made", language> {};

result<outcome> decide(const drink&, const make_drink&, const given&);       // nothing → drink_ordered
result<outcome> decide(const drink&, const receipt_drink&, const given&);    // PaymentApproved → receipted
result<outcome> decide(const drink&, const finish_drink&, const given&);     // Receipted → made
result<outcome> decide(const drink&, const put_back_drink&, const given&);   // Receipted → put_back
result<outcome> decide(const drink&, const hand_over_drink&, const given&);  // Made → handed_over
result<outcome> decide(const drink&, const cancel_drink&, const given&);     // PaymentApproved → drink_canceled; begun → cancel_failed
result<outcome> decide(const drink&, const void_drink&, const given&);       // → drink_voided
result<outcome> decide(const drink&, const confirm_unmade&, const given&);   // not made → answers drink_ordered
result<outcome> decide(const drink&, const confirm_made&, const given&);     // made → answers made

}  // namespace cafe
