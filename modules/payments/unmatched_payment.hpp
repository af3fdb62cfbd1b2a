// A payment that a provider has under a reference of Crema's form, and that belongs to no checkout: a restore has lost its order, or it
// is a second payment, or its amount is wrong. A manager refunds or accepts it.
//
// Pure; called by its entity, one message at a time.
#pragma once

#include <cstdint>

#include <crema/decider.hpp>
#include "modules/payments/calls.hpp"
#include "modules/payments/refund_ledger.hpp"

namespace crema::payments {

enum class unmatched_status : std::uint8_t { unmatched, refunding, refunded, accepted };
constexpr auto texts(unmatched_status) { return one_of("Unmatched", "Refunding", "Refunded", "Accepted"); }

/// By how much an event changes the amount that is refunded or accepted.
struct resolved {
  std::int64_t resolved = 0;
  static field_list fields() { return {field<&resolved::resolved>("resolved")}; }
};

using unmatched_facts = facts<provider, reference, session_id, payment_id, price>;

struct unmatched_payment_found : event<"UnmatchedPaymentFound", unmatched_facts> {};
struct unmatched_refund_changed : event<"UnmatchedRefundChanged", refund, reason, resolved> {};
struct unmatched_payment_accepted : event<"UnmatchedPaymentAccepted", resolved> {};

struct unmatched_payment : state<"unmatchedPayment", status<unmatched_status>, unmatched_facts, reason, refund_ledger> {};

inline bool is_unresolved(const unmatched_payment& s) { return s.status == unmatched_status::unmatched; }

void evolve(unmatched_payment&, const unmatched_refund_changed&);
inline void evolve(unmatched_payment& s, const unmatched_payment_accepted&) { s.status = unmatched_status::accepted; }

/// Its number is a hash of the provider's id, since the order's number may have been reused. FROZEN. It has 48 bits, so that a browser
/// reads it exactly.
std::uint64_t unmatched_number(const provider_statement& told);

struct refund_unmatched : command<"refund_unmatched_payment"> {};
/// The shop keeps the money: it has delivered the order.
struct accept_unmatched : command<"accept_unmatched_payment"> {};

result<outcome> decide(const unmatched_payment&, const note_unmatched&, const given&);
result<outcome> decide(const unmatched_payment&, const refund_unmatched&, const given&);
result<outcome> decide(const unmatched_payment&, const accept_unmatched&, const given&);

/// A reconciliation asks about its refund that is pending or unknown.
struct audit_unmatched : command<"audit_unmatched_payment"> {};
result<outcome> decide(const unmatched_payment&, const audit_unmatched&, const given&);

}  // namespace crema::payments
