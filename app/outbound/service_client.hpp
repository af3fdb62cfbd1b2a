// Sends the HTTP requests of calls to a system's external services. It is the only component that knows the services' URLs and reads their
// secrets.
//
// Each configured service has its own client, and therefore its own thread, so TLS handshakes with one service do not delay another
// service. The service's bulkhead limits how many requests are in flight. Redirects are not followed. Thread-safe.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "app/outbound/client.hpp"
#include "config/endpoint_settings.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/service_transport.hpp"

namespace crema::outbound {

class service_client final : public service_transport {
 public:
  /// `system` must outlive this object, and `endpoints` must have an entry for each of its services. A missing secret is not an error: see
  /// missing_settings(). Throws a std::invalid_argument that names the setting if a URL or a CA file cannot be used, or if the service's
  /// declaration rejects the secrets.
  service_client(const system_declaration& system, const std::map<std::string, endpoint_settings>& endpoints, system_settings settings = {},
                 bool requires_sign_in = false);

  void send(const context_declaration& service, const http_request& request, bool is_repeatable, const trace_context& trace,
            std::chrono::milliseconds time_limit, std::function<void(exchange_report)> done) override;
  std::string missing_setting(const context_declaration& service) const override;

  /// The service's current secrets. Never null.
  std::shared_ptr<const service_secrets> secrets_of(const context_declaration& service) const;
  /// Returns one message for each missing setting that the service's calls or webhooks need.
  std::vector<std::string> missing_settings(const context_declaration& service) const;
  /// Reads the secrets and CA files again. Returns one message for each file that cannot be used; the previous content of that file stays
  /// in use. Only one thread may call this at a time.
  std::vector<std::string> reload();

 private:
  // The secrets and the trust store of one service, as they were last loaded. Immutable.
  struct credentials {
    service_secrets secrets;
    std::vector<std::string> missing;
    std::string missing_for_calls;
    std::vector<std::string> header_lines;
    std::vector<std::string> redacted_texts;  // secrets to mask in the bodies of error responses
    std::shared_ptr<const trust> trusted;
  };
  struct endpoint {
    const service_declaration* declared = nullptr;
    endpoint_settings settings;
    bool is_local = false;
    std::optional<reloadable_trust> authorities;
    std::optional<client> sender;  // the HTTP client; created once the URL and all secrets that calls need are available
    std::shared_ptr<const credentials> current GUARDED_BY(&service_client::mutex_);
  };

  std::shared_ptr<const credentials> credentials_of(const endpoint& e) const;
  std::vector<std::string> load(endpoint& e);

  const system_settings settings_;
  const bool requires_sign_in_;
  mutable mutex mutex_;
  std::deque<endpoint> endpoints_;  // by the index of the context
};

}  // namespace crema::outbound
