#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace crema {

/// The options of a system_client request. They correspond to the headers of an HTTP request.
struct request_options {
  /// For commands: a key of 1 to 255 printable ASCII characters. If the command is repeated with the same key within
  /// runtime.idempotencyHours, it is not executed again, and returns its first result. Set a key if you retry after `outcome_unknown`.
  std::string idempotency_key{};
  /// The time limit of the request, counted from the call. If the outcome of a command is still not known one second after that limit, the
  /// command ends with the rejection `outcome_unknown`.
  std::chrono::milliseconds timeout{5000};
  /// For commands: if set, the command is rejected as `stale` unless its aggregate has exactly this version.
  std::optional<std::uint64_t> expected_version{};
  std::string traceparent{};  ///< the W3C trace context that a command continues; if empty, it begins a new trace
  std::string collection{};   ///< for reads: the collection's name, needed only if several have the same row type
  /// For reads of a view: whether the view is read as it is if it cannot be brought up to date, for example because the microservice of a
  /// source is down. By default, such a read is rejected.
  bool accepts_stale_view = false;
};

}  // namespace crema
