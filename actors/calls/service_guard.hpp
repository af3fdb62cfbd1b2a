// Protects an external service from too many requests, and the node from a failing service. It owns the service's circuit breaker, its rate
// limit and the limit on its pending calls, and publishes their state in the context's status.
//
// Only the call dispatcher's actor uses it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "actors/calls/call_attempt.hpp"
#include "actors/calls/rate_limiter.hpp"
#include "actors/dispatch/context_status.hpp"
#include "actors/execution/clock.hpp"
#include "actors/messaging/circuit_breaker.hpp"
#include "core/messages/admission_control.hpp"
#include "core/ports/service_transport.hpp"

namespace crema::actors {

class service_guard {
 public:
  struct admission {
    bool is_admitted = false;
    std::optional<std::int64_t> due_ms = {};  ///< if the rate limit blocks the request: when to ask again, on the steady clock
  };
  /// The dispatcher's current work.
  struct load {
    std::size_t slots = 0, in_flight = 0, queued = 0;
    bool is_saturated = false;     ///< a new call would wait, for a slot or for the rate limit
    bool has_probe_ready = false;  ///< a first attempt, which could test a half-open circuit, is waiting
  };

  /// The rate limit is divided equally among the `shards`.
  service_guard(const context_declaration& context, const service_settings& settings, context_status& status, const clock& time,
                shard_id shards);

  const circuit_breaker& circuit() const noexcept { return breaker_; }
  /// Makes an open circuit half open, if its open time has passed.
  void advance();
  /// Asks whether a request may be sent now. Call report() exactly once for each admitted request.
  admission admit();
  void report(const call_attempt& c, const exchange_report& exchange, const call_result& v);
  /// Records that a slot became free while no call was waiting for it.
  void on_idle() noexcept { admission_.on_idle(); }
  void publish(const load& now);

 private:
  void limit_queue(const load& now);

  const context_declaration& context_;
  context_status& status_;
  const clock& time_;
  circuit_breaker breaker_{status_.settings.bulkhead};
  rate_limiter rate_;
  const std::int64_t queue_wait_max_us_;
  admission_control admission_{queue_wait_max_us_, status_.settings.bulkhead.queued_max};
  std::uint64_t rejected_before_ = status_.bulkhead.rejected;
  std::string last_error_;  // the error of the last attempt that counted against the service
};

}  // namespace crema::actors
