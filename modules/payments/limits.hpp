// Which amounts a provider accepts, and Stripe's units. Sources: Stripe's "Supported currencies" and Toss Payments' error codes. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <crema/money.hpp>

namespace crema::payments {

inline constexpr char stripe_name[] = "stripe", toss_name[] = "toss";

/// Returns the smallest amount that the provider accepts, in minor units. Returns 1 if the minimum is not known.
std::int64_t minimum_of(std::string_view provider_name, std::string_view currency);
/// Returns a rejection that names `field` if the provider does not accept a payment of this amount and currency.
std::optional<rejection> check_price(std::string_view provider_name, const money& m, const std::string& field);
/// Returns a rejection that names `field` if the amount is not a multiple of the provider's smallest unit. This also applies to refunds.
std::optional<rejection> check_unit(std::string_view provider_name, const money& m, const std::string& field);

/// Converts from the minor units of ISO 4217 to Stripe's units. The amount must have passed check_unit().
std::int64_t to_stripe_units(const money& m);
/// Converts from Stripe's units to the minor units of ISO 4217. `currency` may be in upper or lower case. Throws std::runtime_error if the
/// amount has a fraction of a minor unit.
money from_stripe_units(std::int64_t amount, std::string currency);

}  // namespace crema::payments
