// A fake Stripe and a fake Toss Payments for the simulation, with their customers, banks and the merchant. Link Crema::testing.
//
//   simulation(declare).services(payments::fake_providers(prices_of_paid_orders)).run();
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include <crema/testing/fake_services.hpp>
#include <crema/testing/system_data.hpp>

namespace crema::payments {

/// Reads amounts from a system's data: in minor units, by the id of the order.
using amounts_by_order = std::function<std::map<std::uint64_t, std::int64_t>(const testing::system_data&)>;

/// Returns the fake providers for a system that calls payments::declare(). The seed of a run chooses the provider, and the currency is KRW.
///
/// `standing` must return the price of each order that is still in effect. Each run checks that every such order is paid exactly once. It
/// also checks that the money that the system counts as received, plus the unresolved differences (open items), equals the provider's net
/// amount.
///
/// A system that keeps accounts can also pass `till`, which returns the amounts that the system has recorded as received through the
/// provider. Payments without an order go under the id 0.
testing::fake_services fake_providers(amounts_by_order standing, amounts_by_order till = {});

}  // namespace crema::payments
