// A view for the manager: each void and refund, and who made it.
#pragma once

#include <crema/declaration.hpp>
#include "order.hpp"
#include "till.hpp"

namespace cafe {

struct reversal_facts {
  calendar_date day{};
  std::int64_t order_id = 0;
  timestamp made_at{};
  std::optional<payment_method> method{};
  money amt{};
  std::string reason{}, made_by{};

  static field_list fields() {
    return {
        field<&reversal_facts::day>("day").described_as("The business day."),
        field<&reversal_facts::order_id>("orderId"),
        field<&reversal_facts::made_at>("madeAt"),
        field<&reversal_facts::method>("paymentMethod").described_as("Null if the order was unpaid."),
        field<&reversal_facts::amt>("amt").described_as("What was given back, or the total of an unpaid order. Negative in a correction."),
        field<&reversal_facts::reason>("reason"),
        field<&reversal_facts::made_by>("madeBy")
            .described_as("The user or device that made the void or refund.")
            .with_example("\"device 3 (Front till)\"")};
  }
};

struct reversal : row<"reversal", reversal_facts, is_void> {};

inline void apply(rows<reversal>& all, const receipt_issued& e, const event_meta& m) {
  const auto& r = e.issued;
  if (r.kind != receipt_kind::refund || r.is_test()) return;
  all.append(compose<reversal>(e, reversal_facts{r.day, r.order_id, r.issued_at, r.method, -r.amt, r.reason, m.principal.text()}));
}

// Voids of unpaid orders are listed, too, because staff could take a guest's cash and void the order instead of recording the payment.
inline void apply(rows<reversal>& all, const order_closed& e, const event_meta& m) {
  if (!e.voided_on) return;
  all.append(compose<reversal>(is_void{true}, reversal_facts{*e.voided_on, m.id, m.at, {}, e.amt, e.reason, m.principal.text()}));
}

}  // namespace cafe
