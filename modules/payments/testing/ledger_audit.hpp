// Compares a system with its fake provider. The money that the system counts as received must equal the provider's net amount. Any
// difference must be reported to the manager as open items, with the exact amount.
//
// The expected amounts come from the provider's ledger and the manager's requests. No function of modules/payments computes any of them.
#pragma once

#include <crema/payments/testing.hpp>
#include <crema/testing/system_data.hpp>
#include "modules/payments/testing/fake_manager.hpp"
#include "modules/payments/testing/providers/provider_ledger.hpp"

namespace crema::sim {

/// The arguments of payments::fake_providers().
struct merchant_records {
  payments::amounts_by_order standing, till;
};

/// Compares the system with the provider's ledger, and throws testing::failure on a mismatch. Call this after a simulated night without
/// faults.
void audit_ledger(const provider_ledger& ledger, const fake_manager& manager, const merchant_records& merchant,
                  const testing::system_data& system);

/// Throws testing::failure unless every item has been resolved.
void expect_no_open_items(const testing::system_data& system);

}  // namespace crema::sim
