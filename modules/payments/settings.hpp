// The names of the settings payment.*, which payments.cpp declares.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include <crema/decider.hpp>
#include <crema/payments/fields.hpp>

namespace crema::payments {

inline constexpr char provider_setting[] = "payment.provider";
inline constexpr char mode_setting[] = "payment.mode";
inline constexpr char check_timeout_setting[] = "payment.checkTimeoutMs";
inline constexpr char public_url_setting[] = "payment.publicUrl";
inline constexpr char return_path_setting[] = "payment.returnPath";
inline constexpr char expiry_setting[] = "payment.expiryMs";
inline constexpr char poll_setting[] = "payment.pollMs";

inline constexpr char no_provider[] = "none";

/// Returns the setting payment.provider. Returns "none" if the setting is absent, as in tests of a system's rules.
inline std::string_view provider_in(const system_settings& settings) {
  const auto found = settings.find(provider_setting);
  return found == settings.end() ? no_provider : std::string_view(std::get<std::string>(found->second));
}

/// Returns the setting payment.mode. It is also the mode of the API keys, because a node rejects a key of the other mode.
inline payment_mode mode_in(const system_settings& settings) {
  const auto found = settings.find(mode_setting);
  return found != settings.end() && std::get<std::string>(found->second) == "live" ? payment_mode::live : payment_mode::test;
}

/// Whether a payment or movement was made in test mode, while the system is now in live mode. It is then no longer polled or refunded: a
/// live key cannot access it, and no real money was paid.
inline bool is_left_from_testing(const mode& of, const given& g) {
  return of.mode == payment_mode::test && mode_in(*g.settings) == payment_mode::live;
}

}  // namespace crema::payments
