// The port through which the requests of calls reach external services. The adapter knows their URLs and secrets; no actor does.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include "core/base/telemetry/trace_context.hpp"

namespace crema {

/// How one request ended.
struct exchange_report {
  std::optional<http_response> response = {};  ///< nullopt if the response is missing or incomplete
  std::string failure_reason = {};             ///< the cause, for operators
  bool may_have_been_sent = true;              ///< false only if no byte of the request can have reached the service
  bool is_misconfigured = false;               ///< it was not sent, because a setting is missing; `failure_reason` names it
  std::optional<std::chrono::milliseconds> retry_after = {};
  std::shared_ptr<const http_exchange> http = {};  ///< for the span
};

class service_transport {
 public:
  virtual ~service_transport() = default;
  /// Sends the request to `service`, a context that is an external service. It is sent more than once only if `is_repeatable`, and never
  /// after `time_limit`. `done` is called exactly once, from any thread, now or later. Must not block.
  virtual void send(const context_declaration& service, const http_request& request, bool is_repeatable, const trace_context& trace,
                    std::chrono::milliseconds time_limit, std::function<void(exchange_report)> done) = 0;
  /// Why no request can be sent to it now, with the setting's name. Empty: nothing is missing.
  virtual std::string missing_setting(const context_declaration& service) const = 0;
};

}  // namespace crema
