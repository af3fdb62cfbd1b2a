// An adjustment is a receipt for money that has moved at the payment provider without a sale or a return of items, such as a dispute. A
// manager has approved the adjustment. It is routed through its order, because the order's lines determine the tax. It changes neither
// those lines nor the order's list of receipts.
//
// Pure; called by the order's entity and by the till's.
#pragma once

#include "non_sale.hpp"
#include "order.hpp"
#include "till.hpp"

namespace cafe {

using adjustment_facts = facts<payments::adjustment, payments::mode, payments::payment_id>;

/// The order's lines, with the amounts by which an adjustment is shared among them.
struct weights {
  line_list weights{};
  static field_list fields() { return {field<&weights::weights>("weights").items(0, lines_max).hide()}; }
};

struct adjust_order : command<"adjust_order", adjustment_facts> {};
struct order_adjusted : event<"OrderAdjusted", adjustment_facts, weights, adjusted> {};
/// `lines` are the weights of the order's lines. For a payment without an order, `lines` is empty and the order id is 0.
struct issue_adjustment : command<"issue_adjustment", adjustment_facts, order_id, lines, tender> {};
struct confirm_adjustment : command<"confirm_adjustment", issued_receipt> {};
/// Records the adjustment's receipt at the order, so that both sides of the invariant "money" are counted in the order's shard.
struct adjustment_confirmed : event<"AdjustmentConfirmed", issued_receipt> {};

inline void evolve(order&, const adjustment_confirmed&) {}
inline void evolve(till&, const non_sale_entered&) {}

/// The part of an adjustment that gets no receipt. Test money is never a loss.
inline std::int64_t loss_in(const adjustment_facts& a) { return a.mode == payments::payment_mode::live ? a.loss : 0; }

result<outcome> decide(const order&, const adjust_order&, const given&);        // → order_adjusted
result<outcome> decide(const till&, const issue_adjustment&, const given&);     // → receipt_issued, non_sale_entered
result<outcome> decide(const order&, const confirm_adjustment&, const given&);  // → adjustment_confirmed

/// The receipts to issue for an adjustment: usually one. A refund that was paid at the counter needs two, because the amount stays at the
/// provider and leaves the cash drawer.
std::vector<issue_adjustment> receipts_for(const adjustment_facts&, const order_id&, const lines&);

}  // namespace cafe
