// The refunds of one payment, and how a provider's statement changes them. Amounts are in minor units of the payment's currency. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "modules/payments/statement.hpp"

namespace crema::payments {

struct refund_ledger {
  std::vector<refund_entry> refunds;

  /// Returns the sum of the refunds that have this status.
  std::int64_t sum_of(refund_status status) const noexcept;
  /// Returns the sum of the refunds that the provider has accepted: those that are pending or have succeeded.
  std::int64_t at_provider() const noexcept;
  /// The sum of the refunds that have not failed. Only the rest of a payment can be refunded.
  std::int64_t committed() const noexcept;
  /// The part of at_provider() that the checkout has not requested.
  std::int64_t unrequested() const noexcept;
  /// Whether one of the refunds has this id at the provider.
  bool has(const std::string& provider_id) const noexcept;
  /// Whether a refund is pending or has an unknown result, so that the provider must be polled.
  bool has_unsettled() const noexcept;

  /// Adds the refund, or replaces its entry.
  void put(const refund_entry& changed);
  /// Returns the refunds that the provider's report adds, or whose status it advances. An old or repeated report changes no refund.
  std::vector<refund_entry> changes_by(const provider_statement& reported, timestamp now) const;

  static field_list fields() { return {field<&refund_ledger::refunds>("refunds").items(0, refunds_max)}; }
};

}  // namespace crema::payments
