// The payment of one reservation. It has the same id as its reservation. It is a participant in the reservation's transaction, and is
// archived when the reservation is cancelled.
//
// Pure; called by the payment's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::preorder {

enum class payment_status : std::uint8_t { paid, cancelled };
constexpr auto texts(payment_status) { return one_of("paid", "payment_cancelled"); }

using payment_facts = facts<reservation_id, user_id, product, card_no, status<payment_status>, created_at, modified_at>;

struct payment_created : event<"PaymentCreated", payment_facts> {};
struct payment_cancelled : event<"PaymentCancelled", payment_facts> {};

struct payment : state<"payment", payment_facts> {};

inline bool archived(const payment& s) { return s.status == payment_status::cancelled; }

struct pay_reservation : command<"pay_reservation", reservation_id, user_id, product, card_no> {};
struct cancel_payment : command<"cancel_payment"> {};

// Records payment_created for a new payment.
result<outcome> decide(const payment&, const pay_reservation&, const given&);
// Records payment_cancelled, unless the payment is already cancelled.
result<outcome> decide(const payment&, const cancel_payment&, const given&);

}  // namespace crema::preorder
