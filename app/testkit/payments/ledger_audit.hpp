// Compares a system with its fake provider: the takings equal the provider's net, or open items name the difference exactly.
//
// The expected amounts come from the provider's ledger and the manager's requests. No function of modules/payments computes any of them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include <crema/testing/system_data.hpp>
#include "app/testkit/payments/fake_manager.hpp"
#include "app/testkit/providers/provider_ledger.hpp"

namespace crema::sim {

/// How to read a system's own records. Amounts are in minor units, by the number of the order.
struct merchant_records {
  using amounts = std::function<std::map<std::uint64_t, std::int64_t>(const testing::system_data&)>;
  amounts standing;   ///< the price of each order still in effect
  amounts till = {};  ///< of a system that keeps accounts: what it has taken through the provider; under 0 without an order
};

/// Call it after a night without faults. Throws testing::failure.
void audit_ledger(const provider_ledger& ledger, const fake_manager& manager, const merchant_records& merchant,
                  const testing::system_data& system);

/// Throws testing::failure unless every item has been resolved.
void expect_no_open_items(const testing::system_data& system);

}  // namespace crema::sim
