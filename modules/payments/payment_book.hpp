// The money of one payment: what is due, what the provider has done, and what managers have decided. The balance and the open items follow
// from these, such that
//
//   takings + open items = the provider's net - our refunds that have no result yet
//
// Outside money is what the customer has without a refund of ours: from a refund in the dashboard, from a dispute, or since it was never
// charged. It never changes what is due. Amounts are in minor units of the price's currency. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "modules/payments/open_item.hpp"
#include "modules/payments/refund_ledger.hpp"

namespace crema::payments {

/// The payment's amount at the provider. Null until it is compared; 0: the provider lacks the payment.
struct charged {
  std::optional<std::int64_t> charged{};
  static field_list fields() { return {field<&charged::charged>("charged").hide()}; }
};

struct disputes {
  std::vector<dispute_entry> disputes{};
  static field_list fields() { return {field<&disputes::disputes>("disputes").items(0, disputes_max)}; }
};

/// The part of refund_due that refund_checkout has added. The rest comes from the order.
struct granted {
  std::int64_t granted = 0;
  static field_list fields() { return {field<&granted::granted>("granted").hide()}; }
};

/// A payment that Crema did not take, and of which only later movements were listed. Only these count, and it cannot become a sale.
struct precedes_lists {
  bool precedes_lists = false;
  static field_list fields() { return {field<&precedes_lists::precedes_lists>("precedesLists").hide()}; }
};

struct past_resolutions {
  std::int64_t waived = 0;
  std::int64_t accepted_sale = 0, accepted_missing = 0, accepted_refunds = 0, accepted_disputes = 0;  ///< added to the takings
  std::int64_t offset_refunds = 0, offset_disputes = 0, offset_missing = 0;  ///< outside money that counts as a refund of ours
  std::int64_t tolerated = 0;                                                ///< outside money in spite of which a manager has refunded
  bool is_excluded = false;  ///< it is not compared: it is another business's, or left from testing
  std::string seen_stall{};  ///< the provider's id of the stalled refund that a manager has last accepted
  static field_list fields() {
    using r = past_resolutions;
    return {field<&r::waived>("waived").described_as("What the merchant has repaid in another way."),
            field<&r::accepted_sale>("acceptedSale").hide(),
            field<&r::accepted_missing>("acceptedMissing").hide(),
            field<&r::accepted_refunds>("acceptedRefunds").hide(),
            field<&r::accepted_disputes>("acceptedDisputes").hide(),
            field<&r::offset_refunds>("offsetRefunds").hide(),
            field<&r::offset_disputes>("offsetDisputes").hide(),
            field<&r::offset_missing>("offsetMissing").hide(),
            field<&r::tolerated>("tolerated").hide(),
            field<&r::is_excluded>("isExcluded").hide(),
            field<&r::seen_stall>("seenStall").hide()};
  }
};

using payment_book =
    facts<status<checkout_status>, price, refund_due, granted, refund_ledger, charged, disputes, precedes_lists, past_resolutions>;

/// It has no order, and has been neither accepted nor refunded.
inline bool is_unclaimed(const payment_book& b) { return !has_order(b) && b.accepted_sale == 0 && b.refund_due == 0; }

/// Outside money that does not count as a refund of ours.
std::int64_t outside_money(const payment_book&);
/// What is due, and is neither returned nor on its way.
std::int64_t outstanding(const payment_book&);
/// Whether a refund needs a manager's decision, since the customer may have that money already.
bool holds_refunds(const payment_book&);
/// Whether refunds at the provider have returned exactly what was left of the order.
bool is_rest_refunded_outside(const payment_book&);

payment_balance balance_of(const payment_book&);
/// By how much more than its sale the payment has cost: zero or negative.
std::int64_t loss_of(const payment_book&);
refund_balance refund_balance_of(const payment_book&);
std::vector<open_item> open_items_of(const payment_book&);
/// The parts of the takings that do not come from the order.
std::array<std::pair<adjustment_cause, std::int64_t>, 5> adjustments_of(const payment_book&);

/// Enters the amount of this open item in the takings.
void accept_item(payment_book&, item_kind);
/// Counts outside money toward what is outstanding. Where it was accepted before, that is reversed.
void offset_outstanding(payment_book&);
/// For outside money that has come back, as after a dispute that is won: what it was offset against is outstanding again.
void release_offsets(payment_book&);

}  // namespace crema::payments
