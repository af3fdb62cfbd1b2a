// Per-request telemetry: its trace and span, the metrics, the access log and the audit log. Any thread. Handles for a route's metrics are
// made on first use, and updated without a lock afterwards.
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

/// Trace and span ids come from a generator whose `state` its owner seeds (one per connection: no thread shares it).
void fill_id(std::span<std::uint8_t> bytes, std::uint64_t& state) noexcept;
trace_context new_trace(std::uint64_t& state) noexcept;

/// Samples the requests that arrive without a trace: a percentage, capped per second. So tracing costs a busy node no more than an idle
/// one, and the span ring covers several seconds.
class trace_sampler {
 public:
  /// `per_second` 0: no limit.
  trace_sampler(std::uint32_t percent, std::uint32_t per_second) : percent_(percent), per_second_(per_second) {}

  /// `dice`: a uniformly distributed number. `now_s`: seconds of a monotonic clock.
  bool take(std::uint64_t dice, std::uint32_t now_s) noexcept;

 private:
  const std::uint32_t percent_, per_second_;
  std::atomic<std::uint64_t> taken_{0};  // a second, and how many in it: 32 bits each
};

struct answered_request {
  const request& r;
  const site* at;  ///< nullptr: above the systems
  route_id route;
  std::chrono::steady_clock::time_point started;
  unsigned status;
};

class request_telemetry {
 public:
  using span_id = decltype(trace_context::span_id);

  /// All of them outlive this. `audit`: nullptr: there is no audit log.
  request_telemetry(const server_settings& settings, const router& systems, const address_list& trusted, identity::audit_log* audit,
                    telemetry::metrics& metrics);

  /// Continues the request's trace, or starts one. Returns the caller's span id; all zero if there is none.
  span_id begin_trace(request& r, std::uint64_t& id_state);
  /// The span lasts from the request's last byte until the response goes to the socket. It excludes the client's read time.
  void record_span(const answered_request& a, const span_id& caller) const;
  /// Once the answer is written, or given up. `signed_in_or_out`: as in the response.
  void record_answer(const answered_request& a, std::uint64_t bytes, const std::optional<std::string>& signed_in_or_out);

  telemetry::gauge connections, in_flight, streams;
  telemetry::counter timeouts_read, timeouts_write, timeouts_answer, bad_requests, refused_connections;

 private:
  struct cell {
    std::once_flag once;
    telemetry::counter counter;
  };
  struct route_cells {
    std::once_flag once;
    telemetry::histogram seconds;
    std::unique_ptr<cell[]> cells;  // by method and status
  };

  void count(route_id route, method m, unsigned status, double seconds);
  void record_for_audit(const answered_request& a, const std::optional<std::string>& signed_in_or_out) const;
  http_exchange exchange_of(const answered_request& a) const;

  const router& systems_;
  const address_list& trusted_;
  identity::audit_log* const audit_;
  telemetry::metrics& metrics_;
  trace_sampler sampler_;
  std::unique_ptr<route_cells[]> routes_;
};

}  // namespace crema::http
