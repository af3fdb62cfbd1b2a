// The port through which notifications leave the node. Its adapters are in modules/notifications/.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include <crema/external/call_verdict.hpp>
#include "core/base/telemetry/trace_context.hpp"

namespace crema {

struct outgoing_notification : notification {
  std::string id;       ///< stable across attempts; unique across systems and histories
  trace_context trace;  ///< this attempt's span, propagated if the adapter supports it
};

/// The result of one delivery attempt.
struct delivery_report {
  call_verdict::kind is = call_verdict::kind::retry;          ///< succeeded, failed (permanently), or retry
  std::string reason = {};                                    ///< the cause of a failure, for operators
  std::optional<std::chrono::milliseconds> retry_after = {};  ///< the delay that the receiver requested
  std::shared_ptr<const http_exchange> http = {};             ///< set if it was sent over HTTP
};

class notification_sink {
 public:
  virtual ~notification_sink() = default;
  /// Makes one attempt. `done` is called exactly once, from any thread, now or later. Must not block.
  virtual void deliver(outgoing_notification n, std::function<void(delivery_report)> done) = 0;
};

}  // namespace crema
