// The drink of one order, under the order's id. The barista accepts it and makes it, unless all its lines are ready-made.
//
// Pure; called by the drink's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "line.hpp"

namespace cafe {

enum class drink_status : std::uint8_t { payment_approved, receipted, made, drink_canceled, handed_over };
constexpr auto texts(drink_status) { return one_of("PaymentApproved", "Receipted", "Made", "DrinkCanceled", "HandedOver"); }

struct was_reopened {
  bool was_reopened = false;
  static field_list fields() {
    return {field<&was_reopened::was_reopened>("wasReopened")
                .described_as("The drink was already Made once, so its order can no longer be voided.")};
  }
};

struct was_made {
  bool was_made = false;
  static field_list fields() { return {field<&was_made::was_made>("wasMade").hide()}; }
};

using drink_facts = facts<order_id, phone_number, product_name, qty, create_time, status<drink_status>, ticket, paid_in_mode>;

struct drink_ordered : event<"DrinkOrdered", drink_facts, hidden<contact>> {};
struct receipted : event<"Receipted", drink_facts> {};
struct made : event<"Made", drink_facts, hidden<contact>> {};
/// The barista started the drink by mistake, and has returned it to the queue.
struct put_back : event<"PutBack", drink_facts> {};
/// The barista marked the drink as made by mistake, and is making it again.
struct reopened : event<"Reopened", drink_facts, was_reopened> {};
/// The customer has received the drink.
struct handed_over : event<"HandedOver", drink_facts> {};
struct drink_voided : event<"DrinkVoided", drink_facts, was_made> {};
/// Items were refunded before the customer had received them. If none is left, the drink is canceled.
struct drink_refunded : event<"DrinkRefunded", drink_facts, was_made> {};

struct drink : state<"drink", drink_facts, was_reopened, hidden<contact>> {};

struct make_drink : command<"make_drink", order_id, phone_number, product_name, qty, ticket, tender, paid_in_mode, hidden<contact>> {};
struct receipt_drink : command<"receipt_drink"> {};
struct finish_drink : command<"finish_drink"> {};
struct put_back_drink : command<"put_back_drink"> {};
/// Reopening is a separate action and not a status change, so that a late "start" from a second tablet cannot reopen a finished drink.
struct reopen_drink : command<"reopen_drink"> {};
struct hand_over_drink : command<"hand_over_drink"> {};
/// Staff have voided the order and returned the money. This command cannot fail, even if the drink was finished after confirm_unmade.
struct void_drink : command<"void_drink"> {};
/// `lines` are the order's lines after a refund.
struct refund_drink : command<"refund_drink", lines> {};
// The order asks confirm_unmade before a void, and confirm_made before a refund. Neither command records an event.
struct confirm_unmade : command<"confirm_unmade", language> {};
struct confirm_made : command<"confirm_made", language> {};
/// Asks whether the drink was made, after the provider has already refunded the order. It is never rejected, because the money is gone.
struct tell_whether_made : command<"tell_whether_made"> {};

bool can_be_reopened(const drink&);

result<outcome> decide(const drink&, const make_drink&, const given&);         // nothing → drink_ordered
result<outcome> decide(const drink&, const receipt_drink&, const given&);      // PaymentApproved → receipted
result<outcome> decide(const drink&, const finish_drink&, const given&);       // Receipted → made
result<outcome> decide(const drink&, const put_back_drink&, const given&);     // Receipted → put_back
result<outcome> decide(const drink&, const reopen_drink&, const given&);       // Made → reopened
result<outcome> decide(const drink&, const hand_over_drink&, const given&);    // Made → handed_over
result<outcome> decide(const drink&, const void_drink&, const given&);         // → drink_voided
result<outcome> decide(const drink&, const refund_drink&, const given&);       // not handed over → drink_refunded
result<outcome> decide(const drink&, const confirm_unmade&, const given&);     // never made → answers drink_ordered
result<outcome> decide(const drink&, const confirm_made&, const given&);       // ever made → answers made
result<outcome> decide(const drink&, const tell_whether_made&, const given&);  // → answers made, drink_ordered

}  // namespace cafe
