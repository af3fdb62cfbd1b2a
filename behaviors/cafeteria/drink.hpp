// The drink of one order, under the order's number. The barista accepts it and makes it.
//
// Pure; called by the drink's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "line.hpp"

namespace crema::cafeteria {

enum class drink_status : std::uint8_t { payment_approved, receipted, made, drink_canceled, handed_over };
constexpr auto texts(drink_status) { return one_of("PaymentApproved", "Receipted", "Made", "DrinkCanceled", "HandedOver"); }

/// False: the cancel came before the drink itself.
struct was_known {
  bool was_known = false;
  static field_list fields() { return {field<&was_known::was_known>("wasKnown").hide()}; }
};

/// Amendments and voids that are under way. While there is one, the drink cannot be made. They are counted, so undos may come in any order.
struct locks {
  std::int64_t locks = 0;
  static field_list fields() { return {field<&locks::locks>("locks").hide()}; }
};

struct amendments {
  std::optional<std::int64_t> amendments{};
  static field_list fields() {
    return {field<&amendments::amendments>("amendments").omitted_if_null().described_as("The number of changes by staff.")};
  }
};

using drink_facts = facts<order_id, phone_number, product_name, qty, create_time, status<drink_status>>;

struct drink_ordered : event<"DrinkOrdered", drink_facts, hidden<contact>, or_default<ticket>> {};
struct receipted : event<"Receipted", drink_facts, hidden<contact>, or_default<ticket>> {};
struct made : event<"Made", drink_facts, hidden<contact>, or_default<ticket>> {};
/// It was started by mistake, and waits to be started again.
struct put_back : event<"PutBack", drink_facts, hidden<contact>, or_default<ticket>> {};
/// The customer has it.
struct handed_over : event<"HandedOver", drink_facts, hidden<contact>, or_default<ticket>> {};
struct drink_canceled : event<"DrinkCanceled", drink_facts, was_known, or_default<ticket>> {};
struct drink_amended : event<"DrinkAmended", drink_facts, ticket, amendments, locks> {};
struct drink_locked : event<"DrinkLocked", drink_facts, locks> {};
struct drink_unlocked : event<"DrinkUnlocked", drink_facts, locks> {};
/// The drink is unchanged, and the order must revert its cancellation.
struct cancel_failed : event<"CancelFailed", drink_facts, cancel_attempt, hidden<contact>, or_default<ticket>> {};

// state. Its cancel_attempt is the last one that was answered with cancel_failed.

struct drink : state<"drink", drink_facts, cancel_attempt, hidden<contact>, or_default<facts<ticket, locks, amendments>>> {};

struct make_drink : command<"make_drink", order_id, phone_number, product_name, qty, hidden<contact>, or_default<ticket>> {};
struct receipt_drink : command<"receipt_drink"> {};
struct finish_drink : command<"finish_drink"> {};
struct put_back_drink : command<"put_back_drink"> {};
struct hand_over_drink : command<"hand_over_drink"> {};
/// The customer canceled the order. Carries the order, so that the cancel can come before the drink itself.
struct cancel_drink
    : command<"cancel_drink", order_id, phone_number, product_name, qty, cancel_attempt, or_default<facts<ticket, is_void>>> {};
/// The order asks it before an amendment or a void. amend_drink, cancel_drink or the undo follows.
struct lock_drink : command<"lock_drink", language> {};
struct unlock_drink : command<"unlock_drink"> {};
struct amend_drink : command<"amend_drink", product_name, qty, lines, note> {};
struct confirm_made : command<"confirm_made", language> {};

result<outcome> decide(const drink&, const make_drink&, const given&);       // nothing → drink_ordered
result<outcome> decide(const drink&, const receipt_drink&, const given&);    // PaymentApproved → receipted
result<outcome> decide(const drink&, const finish_drink&, const given&);     // Receipted → made
result<outcome> decide(const drink&, const put_back_drink&, const given&);   // Receipted → put_back
result<outcome> decide(const drink&, const hand_over_drink&, const given&);  // Made → handed_over
result<outcome> decide(const drink&, const cancel_drink&, const given&);     // PaymentApproved → drink_canceled; begun → cancel_failed
result<outcome> decide(const drink&, const lock_drink&, const given&);       // not made → drink_locked
result<outcome> decide(const drink&, const unlock_drink&, const given&);     // → drink_unlocked
result<outcome> decide(const drink&, const amend_drink&, const given&);      // → drink_amended, and unlocked
result<outcome> decide(const drink&, const confirm_made&, const given&);     // made → answers made

}  // namespace crema::cafeteria
