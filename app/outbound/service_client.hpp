// Sends the requests of calls to a system's external services. It alone knows their URLs and reads their secrets.
//
// Each service has a client, and so a thread, of its own from when it is configured: TLS handshakes with one hold up no other. The
// service's bulkhead limits how many requests are under way. Redirects are not followed. Thread-safe.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "app/outbound/client.hpp"
#include "app/outbound/settings.hpp"
#include "core/base/process/mutex.hpp"
#include "core/ports/service_transport.hpp"

namespace crema::outbound {

class service_client final : public service_transport {
 public:
  /// `system` outlives it, and `endpoints` has each of its services. A secret that is missing is no error: see missing_settings(). Throws
  /// std::invalid_argument, which names the setting, for a URL or a CA file that cannot be used, and for secrets that their service
  /// refuses.
  service_client(const system_declaration& system, const std::map<std::string, endpoint_settings>& endpoints, system_settings settings = {},
                 bool requires_sign_in = false);

  void send(const context_declaration& service, const http_request& request, bool is_repeatable, const trace_context& trace,
            std::chrono::milliseconds time_limit, std::function<void(exchange_report)> done) override;
  std::string missing_setting(const context_declaration& service) const override;

  /// The service's current secrets. Never null.
  std::shared_ptr<const service_secrets> secrets_of(const context_declaration& service) const;
  /// One sentence for each setting that calls or webhooks need, and that is missing.
  std::vector<std::string> missing_settings(const context_declaration& service) const;
  /// Reads secrets and CA files again. Returns one sentence for each file that cannot be used; what it held before stays in force.
  /// One thread at a time.
  std::vector<std::string> reload();

 private:
  // The most recently loaded values. Immutable.
  struct credentials {
    service_secrets secrets;
    std::vector<std::string> missing;
    std::string missing_for_calls;
    std::vector<std::string> header_lines;
    std::vector<std::string> hidden_texts;  // redacted from error responses
    std::shared_ptr<const trust> trusted;
  };
  struct endpoint {
    const service_declaration* declared = nullptr;
    endpoint_settings settings;
    bool is_local = false;
    std::optional<reloadable_trust> authorities;
    std::optional<client> sender;  // there before any credentials without missing_for_calls are
    std::shared_ptr<const credentials> present GUARDED_BY(&service_client::mutex_);
  };

  std::shared_ptr<const credentials> credentials_of(const endpoint& e) const;
  std::vector<std::string> load(endpoint& e);

  const system_settings settings_;
  const bool requires_sign_in_;
  mutable mutex mutex_;
  std::deque<endpoint> endpoints_;  // by the index of the context
};

}  // namespace crema::outbound
