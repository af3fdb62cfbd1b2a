// The payment of one booking. It has the same id as its booking. It is a participant in the booking's transaction, and is reversed and
// archived when the booking is canceled.
//
// Pure; called by the payment's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::hotel {

enum class pay_status : std::uint8_t { approved, canceled };
constexpr auto texts(pay_status) { return one_of("PayApproved", "PayCanceled"); }

using pay_facts = facts<paid_stay, status<pay_status>>;

struct payment_approved : event<"PaymentApproved", pay_facts> {};
struct payment_canceled : event<"PaymentCanceled", pay_facts> {};

struct payment : state<"payment", pay_facts> {};

inline bool archived(const payment& s) { return s.status == pay_status::canceled; }

struct approve_payment : command<"approve_payment", paid_stay> {};
struct cancel_payment : command<"cancel_payment"> {};

// Records payment_approved for a new payment.
result<outcome> decide(const payment&, const approve_payment&, const given&);
// Records payment_canceled, unless the payment is already canceled.
result<outcome> decide(const payment&, const cancel_payment&, const given&);

}  // namespace crema::hotel
