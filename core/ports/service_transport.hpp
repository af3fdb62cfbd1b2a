// The port through which calls are sent to external services as HTTP requests. Only the adapter knows the services' URLs and secrets; the
// actors do not.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include "core/base/telemetry/trace_context.hpp"

namespace crema {

/// The result of one HTTP request to an external service.
struct exchange_report {
  std::optional<http_response> response = {};  ///< nullopt if the response is missing or incomplete
  std::string failure_reason = {};             ///< the cause, for operators
  bool may_have_been_sent = true;              ///< false only if no byte of the request can have reached the service
  /// The request was not sent because a setting is missing. `failure_reason` names the setting.
  bool is_misconfigured = false;
  std::optional<std::chrono::milliseconds> retry_after = {};
  std::shared_ptr<const http_exchange> http = {};  ///< the HTTP attributes for the span
};

class service_transport {
 public:
  virtual ~service_transport() = default;
  /// Sends the request to `service`, which must be an external service. The request is sent more than once only if `is_repeatable`, and
  /// never after `time_limit`. `done` is called exactly once, from any thread, now or later. Must not block.
  virtual void send(const context_declaration& service, const http_request& request, bool is_repeatable, const trace_context& trace,
                    std::chrono::milliseconds time_limit, std::function<void(exchange_report)> done) = 0;
  /// If a missing setting prevents requests to the service, returns a message that names the setting. Otherwise returns an empty string.
  virtual std::string missing_setting(const context_declaration& service) const = 0;
};

}  // namespace crema
