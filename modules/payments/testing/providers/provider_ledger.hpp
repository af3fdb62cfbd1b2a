// The record of what has really happened at a fake provider. The simulation's checks compare the system with this ledger, so it shares no
// code with the payments module.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <crema/record.hpp>

namespace crema::sim {

struct ledger_movement;
using ledger_metadata = std::map<std::string, std::string>;

enum class ledger_refund_state : std::uint8_t { pending, succeeded, failed };
struct ledger_refund {
  std::string id = {};
  std::int64_t amount = 0;
  std::string note = {};  ///< the key that the system sent; empty for a refund from the dashboard
  timestamp created = {};
  ledger_refund_state state = ledger_refund_state::pending;
  std::int64_t tax_free = 0;
  ledger_metadata metadata = {};

  /// The amount that this refund returns to the customer. A pending refund counts in full, and a failed refund as 0.
  std::int64_t returned() const { return state == ledger_refund_state::failed ? 0 : amount; }
};

/// An inquiry moves no money. It is closed, or becomes a chargeback, which is won or lost.
enum class ledger_dispute_state : std::uint8_t { inquiry, closed, chargeback, won, lost, under_review };
struct ledger_dispute {
  std::int64_t amount = 0;
  timestamp created, respond_by;
  ledger_dispute_state state = ledger_dispute_state::inquiry;
  std::int64_t returned = 0;  ///< the amount that the merchant got back from a partly won dispute
};

/// Authorized: the customer has approved, and the merchant has not confirmed. Processing: the outcome comes later.
enum class payment_state : std::uint8_t { open, authorized, processing, paid, declined, expired };
/// One payment session and its outcome.
struct ledger_payment {
  std::string id = {}, payment_id = {}, reference = {}, currency = {};
  std::int64_t amount = 0, tax_free = 0;
  std::string description = {}, page_url = {}, success_url = {}, cancel_url = {};
  ledger_metadata metadata = {}, intent_metadata = {};
  bool is_live = false;
  timestamp created = {}, paid_at = {}, expires_at = {};
  payment_state state = payment_state::open;
  std::deque<ledger_refund> refunds = {};
  std::optional<ledger_dispute> dispute = {};
  std::vector<ledger_movement*> movements = {};
  bool was_tried = false;   ///< the customer has submitted its page
  bool is_removed = false;  ///< the provider no longer shows it
  /// Whether the system has read the payment's list of refunds at a time when the list had no refund that was made in the provider's
  /// dashboard.
  bool was_read_untouched = false;
  /// Whether the system requested a refund that might duplicate a refund from the provider's dashboard. A request is safe only if the
  /// manager has allowed it, or if the system has first read the payment's refunds and found none from the dashboard.
  bool was_refunded_blindly = false;

  std::int64_t charged() const { return state == payment_state::paid ? amount : 0; }
  std::int64_t refundable() const {
    auto left = charged();
    for (const auto& r : refunds) left -= r.returned();
    return left;
  }
  std::int64_t charged_back() const {
    using is = ledger_dispute_state;
    const bool is_withdrawn =
        dispute && (dispute->state == is::chargeback || dispute->state == is::under_review || dispute->state == is::lost);
    return is_withdrawn ? dispute->amount - dispute->returned : 0;
  }
  /// The amount charged, less refunds and chargebacks, before fees.
  std::int64_t net() const { return refundable() - charged_back(); }
};

/// A change of the balance, in the balance's currency. A failed refund, a failed payout and a won dispute each have a second, positive
/// movement. The type `reserve` is a routine hold or release, and `unreadable` is an adjustment that the provider describes incorrectly.
struct ledger_movement {
  enum class type : std::uint8_t { payment, refund, dispute, fee, adjustment, payout, payout_failure, reserve, unreadable };
  type is{};
  std::int64_t amount = 0, fee = 0;
  const ledger_payment* payment = nullptr;
  const ledger_refund* refund = nullptr;
  std::string id = {}, payout_id = {};  ///< payout_id is empty until the movement is paid out
  timestamp created = {};
  const ledger_movement* failed_payout = nullptr;
  std::string currency = {};
  double exchange_rate = 0;  ///< 0 if the provider states no rate
  std::int64_t missing = 0;  ///< for a payout: by how much it is less than the sum of its parts

  bool is_removed() const { return payment != nullptr && payment->is_removed; }
};

/// All payments and balance movements of one account, oldest first.
struct provider_ledger {
  std::deque<ledger_payment> payments;
  std::deque<ledger_movement> movements;
  std::set<std::string> failed_payouts;

  bool has_failed(const ledger_movement& payout) const { return failed_payouts.contains(payout.payout_id); }
};

}  // namespace crema::sim
