#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "app/outbound/client.hpp"
#include "core/ports/notification_sink.hpp"

namespace crema::notifications {

struct webhook_settings {
  std::string url;
  std::chrono::milliseconds timeout{2000};  ///< of a whole try
  std::string ca_file = {};
  std::string keys = {};  ///< what it signs with: see webhook_signer
};

/// Signs webhooks, so that receivers can verify their origin and age: https://www.standardwebhooks.com
/// Signs with every key, to allow key rotation. Thread-safe.
class webhook_signer {
 public:
  /// `keys`: "whsec_" and Base64, several with commas between; empty: nothing is signed. Throws std::invalid_argument.
  explicit webhook_signer(std::string_view keys);

  /// Header lines for a POST of `body`: webhook-id, webhook-timestamp and webhook-signature.
  std::vector<std::string> lines(std::string_view id, std::chrono::seconds since_1970, std::string_view body) const;

 private:
  std::vector<std::string> keys_;
};

/// Notifications as POSTs to an HTTP server: JSON (docs/settings.md) with `Idempotency-Key: <id>`, `traceparent` and `tracestate`, and
/// signed where there is a key.
///
/// A 2xx response means delivered. After 408, 425, 429, 5xx, an unfollowed redirect or no response, the notification is retried with the
/// same id, honouring Retry-After. Any other 4xx is final. The response body is ignored.
class webhook_sink final : public notification_sink {
 public:
  /// Throws std::invalid_argument with one sentence where nothing can be posted to the URL, or the CA file or a key cannot be used.
  webhook_sink(std::shared_ptr<outbound::client> by, const webhook_settings& s);

  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override;

 private:
  const std::shared_ptr<outbound::client> client_;
  const std::shared_ptr<const outbound::reloadable_trust> trust_;
  const webhook_signer signer_;
  const webhook_settings settings_;
};

}  // namespace crema::notifications
