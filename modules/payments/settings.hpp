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

/// Also "none" where there are no settings, as in a system's rule tests.
inline std::string_view provider_in(const system_settings& settings) {
  const auto found = settings.find(provider_setting);
  return found == settings.end() ? no_provider : std::string_view(std::get<std::string>(found->second));
}

/// The mode of the keys: a node refuses a key of the other mode.
inline payment_mode mode_in(const system_settings& settings) {
  const auto found = settings.find(mode_setting);
  return found != settings.end() && std::get<std::string>(found->second) == "live" ? payment_mode::live : payment_mode::test;
}

/// A live key cannot reach it, and nobody is owed test money.
inline bool is_left_from_testing(const mode& of, const given& g) {
  return of.mode == payment_mode::test && mode_in(*g.settings) == payment_mode::live;
}

}  // namespace crema::payments
