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
  std::chrono::milliseconds timeout{2000};  ///< the time limit of one delivery attempt, including connecting
  std::string ca_file = {};
  std::string keys = {};  ///< the signing keys, in the format that webhook_signer takes
};

/// Signs webhooks, so that receivers can verify their origin and age: https://www.standardwebhooks.com
/// Signs with every key, to allow key rotation. Thread-safe.
class webhook_signer {
 public:
  /// `keys` is a comma-separated list, in which each key is "whsec_" followed by Base64. If the list is empty, nothing is signed. Throws
  /// std::invalid_argument for an invalid key.
  explicit webhook_signer(std::string_view keys);

  /// Header lines for a POST of `body`: webhook-id, webhook-timestamp and webhook-signature.
  std::vector<std::string> lines(std::string_view id, std::chrono::seconds since_1970, std::string_view body) const;

 private:
  std::vector<std::string> keys_;
};

/// Delivers each notification as a POST to an HTTP server. The body is JSON (how-to/notifications.md). The request has the headers
/// `Idempotency-Key: <id>`, `traceparent` and `tracestate`, and is signed if a key is configured.
///
/// A 2xx response means delivered. After 408, 425, 429, 5xx, an unfollowed redirect or no response, the notification is retried with the
/// same id, honouring Retry-After. Any other 4xx is final. The response body is ignored.
class webhook_sink final : public notification_sink {
 public:
  /// Throws std::invalid_argument if the URL, the CA file or a signing key cannot be used.
  webhook_sink(std::shared_ptr<outbound::client> by, const webhook_settings& s);

  void deliver(outgoing_notification n, std::function<void(delivery_report)> done) override;

 private:
  const std::shared_ptr<outbound::client> client_;
  const std::shared_ptr<const outbound::reloadable_trust> trust_;
  const webhook_signer signer_;
  const webhook_settings settings_;
};

}  // namespace crema::notifications
