// The names of the settings payment.*, which payments.cpp declares.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include <crema/decider.hpp>

namespace crema::payments {

inline constexpr char provider_setting[] = "payment.provider";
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

}  // namespace crema::payments
