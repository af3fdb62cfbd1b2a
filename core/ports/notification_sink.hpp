// The port through which the node sends notifications, such as text messages to customers. Its adapters are in modules/notifications/.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <crema/declaration.hpp>
#include <crema/external/call_result.hpp>
#include "core/base/telemetry/trace_context.hpp"

namespace crema {

struct outgoing_notification : notification {
  std::string id;       ///< the same for every delivery attempt; unique across systems, and across restores
  trace_context trace;  ///< this attempt's span, propagated if the adapter supports it
};

/// The result of one delivery attempt.
struct delivery_report {
  call_result::kind is = call_result::kind::retry;            ///< succeeded, failed (permanently), or retry
  std::string reason = {};                                    ///< the cause of a failure, for operators
  std::optional<std::chrono::milliseconds> retry_after = {};  ///< the delay that the receiver requested
  std::shared_ptr<const http_exchange> http = {};             ///< set if the notification was sent over HTTP
};

class notification_sink {
 public:
  virtual ~notification_sink() = default;
  /// Makes one attempt. `done` is called exactly once, from any thread, now or later. Must not block.
  virtual void deliver(outgoing_notification n, std::function<void(delivery_report)> done) = 0;
};

}  // namespace crema
