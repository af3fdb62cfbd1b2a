// Requests of external services: webhooks, and browsers that return from a service's page. They need no sign-in. The service's own function
// interprets the raw request. Thread-safe.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <crema/declaration.hpp>
#include "core/base/telemetry/metrics.hpp"
#include "http/message/message.hpp"
#include "http/resources/routes.hpp"

namespace crema::http {

/// What the webhooks of one system need. All that it points to outlives the server.
struct webhook_dependencies {
  const system_settings* settings = nullptr;  ///< nullptr: the declared defaults
  /// Returns a service's current secrets. If unset, or if it returns null, the service has none.
  std::function<std::shared_ptr<const service_secrets>(const context_declaration&)> secrets{};
  telemetry::metrics* metrics = nullptr;  ///< nullptr: nothing is counted
};

class webhook_handler {
 public:
  webhook_handler(const system_declaration& system, webhook_dependencies parts);

  /// Returns nullopt if the path is not a webhook.
  std::optional<action> answer(const site& s, const request& r) const;
  const system_settings& settings() const noexcept { return settings_; }

 private:
  enum class webhook_result : std::uint8_t { accepted, unreadable, hint, declined, ignored, refused, unavailable };
  static constexpr std::array result_names{"accepted", "unreadable", "hint", "declined", "ignored", "refused", "unavailable"};

  action handle(const site& s, const request& r, const webhook_entry& entry) const;
  action follow(const site& s, const request& r, const webhook_entry& entry, webhook_verdict verdict) const;
  action plan_command(const site& s, const request& r, const webhook_entry& entry, webhook_verdict verdict) const;
  /// Counts the request. `redirect`, if set, takes the place of any other answer.
  response conclude(const request& r, const webhook_entry& entry, webhook_result result, const std::string& redirect,
                    const std::optional<problem>& why = {}) const;

  const webhook_dependencies parts_;
  system_settings settings_;
  std::vector<std::array<telemetry::counter, result_names.size()>> counters_;  // by the index of the service
};

}  // namespace crema::http
