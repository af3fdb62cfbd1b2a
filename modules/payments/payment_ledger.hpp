// The ledger of one payment: which refunds are due, what the provider has done, and what managers have decided. The balance and the open
// items are derived from the ledger, such that
//
//   takings + open items = the provider's net - our refunds that have no result yet
//
// The takings are the money that the system counts as received. An open item is a difference from the provider's records that a manager has
// not resolved yet.
//
// "Outside money" is money that the customer has without a refund by Crema: from a refund in the provider's dashboard, from a dispute, or
// because the customer was never charged. Outside money never changes what is due. Amounts are in minor units of the price's currency. All
// functions are pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "modules/payments/open_item.hpp"
#include "modules/payments/refund_ledger.hpp"

namespace crema::payments {

/// The payment's amount according to the provider. It is null until a reconciliation has checked the payment against the provider's
/// records, and 0 if the provider has no such payment.
struct charged {
  std::optional<std::int64_t> charged{};
  static field_list fields() { return {field<&charged::charged>("charged").hide()}; }
};

struct disputes {
  std::vector<dispute_entry> disputes{};
  static field_list fields() { return {field<&disputes::disputes>("disputes").items(0, disputes_max)}; }
};

/// The part of the total refund (refund_due) that a manager has granted with refund_checkout. The order has requested the rest.
struct granted {
  std::int64_t granted = 0;
  static field_list fields() { return {field<&granted::granted>("granted").hide()}; }
};

/// Marks a payment that was not made through Crema, and is older than the period that reconciliation has read from the provider. Crema has
/// seen only the payment's later movements, such as a refund. So only those movements count, and a manager cannot accept the payment as a
/// sale.
struct precedes_lists {
  bool precedes_lists = false;
  static field_list fields() { return {field<&precedes_lists::precedes_lists>("precedesLists").hide()}; }
};

struct past_resolutions {
  std::int64_t waived = 0;
  /// The differences from the provider's records that managers have accepted. They are added to the money counted as received.
  std::int64_t accepted_sale = 0, accepted_missing = 0, accepted_refunds = 0, accepted_disputes = 0;
  /// Money that the customer has without a refund by Crema, such as from a chargeback, and that was deducted from the refund due.
  std::int64_t offset_refunds = 0, offset_disputes = 0, offset_missing = 0;
  /// Money that the customer already had, such as from a chargeback, when a manager chose to send a refund anyway.
  std::int64_t tolerated = 0;
  /// Whether the payment is no longer compared with the provider's records, because it belongs to another business or was made in test
  /// mode.
  bool is_excluded = false;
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

using payment_ledger =
    facts<status<checkout_status>, price, refund_due, granted, refund_ledger, charged, disputes, precedes_lists, past_resolutions>;

/// Whether the payment has no order, and a manager has neither accepted nor refunded it.
inline bool is_unclaimed(const payment_ledger& b) { return !has_order(b) && b.accepted_sale == 0 && b.refund_due == 0; }

/// Returns the money that the customer has without a refund by Crema, such as from a chargeback, and that has not been deducted from a
/// refund that is due.
std::int64_t outside_money(const payment_ledger&);
/// Returns the amount that is due to the customer, and is neither refunded nor being refunded.
std::int64_t outstanding(const payment_ledger&);
/// Whether refunds are held back until a manager decides. That is the case if the customer may already have got the money back in another
/// way, such as by a chargeback.
bool holds_refunds(const payment_ledger&);
/// Whether the whole remainder of the price has been refunded directly at the provider, for example in its dashboard. The remainder is the
/// price minus the refunds that are due through Crema, and the amounts must match exactly.
bool is_rest_refunded_outside(const payment_ledger&);

payment_balance balance_of(const payment_ledger&);
/// Returns the merchant's loss as a negative amount, or 0 if there is no loss. A loss arises if the customer has got back more than the
/// price, for example through both a refund and a chargeback.
std::int64_t loss_of(const payment_ledger&);
refund_balance refund_balance_of(const payment_ledger&);
std::vector<open_item> open_items_of(const payment_ledger&);
/// Returns the corrections to the money counted as received, by cause. These amounts do not come from the order.
std::array<std::pair<adjustment_cause, std::int64_t>, 5> adjustments_of(const payment_ledger&);

/// Accepts the open item (an unresolved difference from the provider's records) of this kind: its amount is added to the money counted as
/// received.
void accept_item(payment_ledger&, item_kind);
/// Deducts from the outstanding refund the money that the customer already has, such as from a chargeback. If a manager had accepted that
/// money as an adjustment of the amount received, the adjustment is reversed.
void offset_outstanding(payment_ledger&);
/// Makes a refund outstanding again if the customer has lost the money that was counted in place of that refund. For example, a chargeback
/// was counted as the refund, and then the merchant won the dispute.
void release_offsets(payment_ledger&);

}  // namespace crema::payments
