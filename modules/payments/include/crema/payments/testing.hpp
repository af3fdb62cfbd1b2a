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

/// Reads amounts from a system's data: in minor units, by the number of the order.
using amounts_by_order = std::function<std::map<std::uint64_t, std::int64_t>(const testing::system_data&)>;

/// For a system with payments::declare(). The seeds cover both providers, and the currency is KRW. `standing` returns the price of each
/// order that is still in effect. Each run checks that each is paid once, and that the takings and the open items add up to the provider's
/// net. A system that keeps accounts can also give `till`: what it has taken through the provider, under 0 if there is no order.
testing::fake_services fake_providers(amounts_by_order standing, amounts_by_order till = {});

}  // namespace crema::payments
