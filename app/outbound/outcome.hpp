// Decides what a response means, and whether and when its request is sent again. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include "app/outbound/client.hpp"

namespace crema::outbound {

enum class outcome : std::uint8_t { success, temporary, final };

/// The specification that gives the statuses their meaning.
enum class protocol : std::uint8_t {
  http,     ///< RFC 9110
  webhook,  ///< Standard Webhooks
  otlp,     ///< OTLP/HTTP
  smtp,     ///< RFC 5321
};

outcome outcome_of(const response& answer, protocol spoken = protocol::http);

struct retry_limits {
  std::uint32_t attempts_max = 1;
  milliseconds pause_min{250}, pause_max{15'000};

  /// Returns the pause after a temporary error, or nullopt if no attempt is left. `attempts` have been made. The pause grows with each
  /// attempt, and honors the server's Retry-After up to `pause_max`.
  std::optional<milliseconds> pause_after(const response& answer, std::uint32_t attempts, std::uint64_t random) const;
};

}  // namespace crema::outbound
