// Notifications as POSTs to somebody's HTTP server: JSON (docs/settings.md) with `Idempotency-Key: <id>`, `traceparent` and
// `tracestate`, and signed where there is a key.
//
// An answer 2xx means delivered. 408, 425, 429, 5xx, a redirect that is not followed, and no answer mean "not now": it is tried again
// under the same id, after the time that Retry-After names where it does. Any other 4xx is final. The answer's body means nothing.
//
// Made by app/commands/served_system.cpp, called by the notifiers (any thread); the client carries it out on its own. A TLS handshake that
// fails, say because the receiver's certificate is not trusted, is a failed try like any other.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "app/outbound/client.hpp"
#include "app/outbound/webhook_signature.hpp"
#include "behaviors/core/notification_sink.hpp"

namespace crema::outbound {

struct webhook_settings {
  std::string url;
  milliseconds timeout{2000};  ///< of a whole try
  std::string ca_file = {};    ///< CAs beside the system's (app/outbound/trust.hpp)
  std::string keys = {};       ///< what it signs with (app/outbound/webhook_signature.hpp)
};

class webhook_sink final : public notification_sink {
 public:
  /// Throws std::invalid_argument with one sentence where nothing can be posted to the URL, or the CA file or a key cannot be used.
  webhook_sink(std::shared_ptr<client> by, const webhook_settings& s);

  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override;

 private:
  const std::shared_ptr<client> client_;
  const std::shared_ptr<const reloadable_trust> trust_;
  const webhook_signer signer_;
  request to_;
};

/// What an answer to a notification means.
delivery_report report_of(const std::string& url, const answer& a);

}  // namespace crema::outbound
