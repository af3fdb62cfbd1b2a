// Records the telemetry of each request: its trace and span, the metrics, the access log and the audit log. Sessions call it, on any
// thread. The metrics of a route are registered on first use, and are then updated without a lock.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>

#include "core/base/telemetry/metrics.hpp"
#include "http/handlers/router.hpp"
#include "http/identity/audit_log.hpp"
#include "http/message/forwarded.hpp"
#include "http/resources/routes.hpp"
#include "http/settings.hpp"

namespace crema::http {

/// Fills `bytes` with a pseudo-random trace id or span id, and advances the generator's `state`. Each connection has its own state, so no
/// lock is needed.
void fill_id(std::span<std::uint8_t> bytes, std::uint64_t& state) noexcept;
trace_context new_trace(std::uint64_t& state) noexcept;

/// Decides which requests are traced, among those that arrive without a trace context. It samples a percentage, up to a limit per second.
/// The limit bounds the cost of tracing on a busy node, and ensures that the ring buffer of spans covers several seconds.
class trace_sampler {
 public:
  /// A `per_second` of 0 means no limit.
  trace_sampler(std::uint32_t percent, std::uint32_t per_second) : percent_(percent), per_second_(per_second) {}

  /// `random_value` must be uniformly distributed. `now_s` is the time of a monotonic clock, in seconds.
  bool should_sample(std::uint64_t random_value, std::uint32_t now_s) noexcept;

 private:
  const std::uint32_t percent_, per_second_;
  // The current second (high 32 bits), and the number of requests sampled in that second (low 32 bits).
  std::atomic<std::uint64_t> taken_{0};
};

struct completed_request {
  const request& r;
  const site* at;  ///< the system that served the request; nullptr for a server-wide path
  route_id route;
  std::chrono::steady_clock::time_point started;
  unsigned status;
};

class request_telemetry {
 public:
  using span_id = decltype(trace_context::span_id);

  /// All arguments must outlive this object. `audit` is nullptr if the audit log is off.
  request_telemetry(const server_settings& settings, const router& systems, const address_list& trusted, identity::audit_log* audit,
                    telemetry::metrics& metrics);

  /// Continues the request's trace, or starts a new trace. Returns the caller's span id, which is all zero if the request had no trace
  /// context.
  span_id begin_trace(request& r, std::uint64_t& id_state);
  /// The span lasts from the request's last byte until the response goes to the socket. It excludes the client's read time.
  void record_span(const completed_request& a, const span_id& caller) const;
  /// Updates the metrics, the access log and the audit log. Call it when the response has been written or abandoned. `signed_in_or_out`
  /// names the principal that the response signs in or out, if any.
  void record_response(const completed_request& a, std::uint64_t bytes, const std::optional<std::string>& signed_in_or_out);

  telemetry::gauge connections, in_flight, streams;
  telemetry::counter timeouts_read, timeouts_write, timeouts_answer, bad_requests, rejected_connections;

 private:
  struct cell {
    std::once_flag once;
    telemetry::counter counter;
  };
  struct route_cells {
    std::once_flag once;
    telemetry::histogram seconds;
    std::unique_ptr<cell[]> cells;  // one counter for each combination of method and status
  };

  void count(route_id route, method m, unsigned status, double seconds);
  void record_for_audit(const completed_request& a, const std::optional<std::string>& signed_in_or_out) const;
  http_exchange exchange_of(const completed_request& a) const;

  const router& systems_;
  const address_list& trusted_;
  identity::audit_log* const audit_;
  telemetry::metrics& metrics_;
  trace_sampler sampler_;
  std::unique_ptr<route_cells[]> routes_;
};

}  // namespace crema::http
