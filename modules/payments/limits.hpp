// Which amounts a provider accepts, and Stripe's units. Sources: Stripe's "Supported currencies" and Toss Payments' error codes. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <crema/money.hpp>

namespace crema::payments {

inline constexpr char stripe_name[] = "stripe", toss_name[] = "toss";

/// In minor units; 1 if it is not known.
std::int64_t minimum_of(std::string_view provider_name, std::string_view currency);
/// Invalid, naming `field`, if the provider does not accept this payment.
std::optional<rejection> check_price(std::string_view provider_name, const money& m, const std::string& field);
/// The same, if it cannot express this amount. This also applies to a refund.
std::optional<rejection> check_unit(std::string_view provider_name, const money& m, const std::string& field);

/// Of an amount that has passed check_unit().
std::int64_t to_stripe_units(const money& m);
/// `currency` in either case. Throws std::runtime_error for a fraction of a minor unit.
money from_stripe_units(std::int64_t amount, std::string currency);

}  // namespace crema::payments
