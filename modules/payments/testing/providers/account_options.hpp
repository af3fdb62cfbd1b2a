// The ways in which accounts at a fake provider differ.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace crema::sim {

struct account_options {
  std::string key, webhook_secret;
  std::string live_key;      ///< Stripe; empty: `key` serves both modes, and objects state none
  std::string id_suffix;     ///< follows the serial number in each id
  std::string refusal_code;  ///< set: new payments are refused with it

  // Stripe only.
  std::int64_t page_size_max = 100;
  std::optional<std::uint64_t> choices_seed;  ///< set: varies the values that the specification leaves open
  bool has_managed_payments = true;           ///< as new accounts do
  bool sends_thin_events = false;

  // Toss only.
  bool hides_unapproved = false;  ///< the lookup is documented only for approved payments
  std::chrono::milliseconds confirm_time = std::chrono::minutes(10);
};

}  // namespace crema::sim
