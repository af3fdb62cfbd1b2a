#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace crema {

/// What the headers of an HTTP request say, for a call of system_client.
struct request_options {
  /// Of a command: 1 to 255 printable ASCII characters. A repetition within runtime.idempotencyHours gets the first result, and has no
  /// effect. Set it if you retry after `outcome_unknown`.
  std::string idempotency_key{};
  /// The deadline, counted from the call. A command whose outcome is not known a second later ends as `outcome_unknown`.
  std::chrono::milliseconds timeout{5000};
  std::optional<std::uint64_t> expected_version{};  ///< of a command's receiver; any other version is rejected as `stale`
  std::string traceparent{};                        ///< the W3C trace context that a command continues; empty: it begins a trace
  std::string collection{};                         ///< of a read, if several collections have rows of its type
};

}  // namespace crema
