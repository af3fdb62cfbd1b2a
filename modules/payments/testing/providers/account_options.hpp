// The ways in which accounts at a fake provider differ.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace crema::sim {

struct account_options {
  std::string key, webhook_secret;
  /// The API key for live mode, for Stripe only. If it is empty, `key` is used for both test mode and live mode, and the objects in
  /// responses do not say which mode they belong to.
  std::string live_key;
  std::string id_suffix;       ///< follows the serial number in each id
  std::string rejection_code;  ///< if set, new payments are rejected with this error code

  // Stripe only.
  std::int64_t page_size_max = 100;
  std::optional<std::uint64_t> choices_seed;  ///< if set, varies the values that Stripe's specification leaves open
  bool has_managed_payments = true;           ///< whether Stripe's Managed Payments is on by default, as in new accounts
  bool sends_thin_events = false;

  // Toss only.
  bool hides_unapproved = false;  ///< whether a lookup hides unapproved payments; Toss documents the lookup only for approved payments
  std::chrono::milliseconds confirm_time = std::chrono::minutes(10);
};

}  // namespace crema::sim
