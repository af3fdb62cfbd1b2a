// Handles the requests of external services: webhooks, and browsers that return from a service's page. These requests need no sign-in. The
// reader function that the service's declaration provides verifies and interprets the raw request. The router calls this handler.
// Thread-safe.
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

/// What the webhooks of one system need. Everything that it points to must outlive the server.
struct webhook_dependencies {
  const system_settings* settings = nullptr;  ///< if nullptr, the declared defaults apply
  /// Returns a service's current secrets. If this function is unset or returns null, the service has no secrets.
  std::function<std::shared_ptr<const service_secrets>(const context_declaration&)> secrets{};
  telemetry::metrics* metrics = nullptr;  ///< if nullptr, webhooks are not counted
};

class webhook_handler {
 public:
  webhook_handler(const system_declaration& system, webhook_dependencies parts);

  /// Returns nullopt if the path is not a webhook.
  std::optional<action> answer(const site& s, const request& r) const;
  const system_settings& settings() const noexcept { return settings_; }

 private:
  enum class counted_result : std::uint8_t { accepted, unreadable, hint, declined, ignored, rejected, unavailable };
  static constexpr std::array result_names{"accepted", "unreadable", "hint", "declined", "ignored", "rejected", "unavailable"};

  action handle(const site& s, const request& r, const webhook_entry& entry) const;
  action follow(const site& s, const request& r, const webhook_entry& entry, webhook_result result) const;
  action plan_command(const site& s, const request& r, const webhook_entry& entry, webhook_result result) const;
  /// Counts the webhook request in the metrics, and builds its response. If `redirect` is not empty, the response redirects the browser to
  /// that URL, even if the request has failed.
  response conclude(const request& r, const webhook_entry& entry, counted_result result, const std::string& redirect,
                    const std::optional<problem>& why = {}) const;

  const webhook_dependencies parts_;
  system_settings settings_;
  std::vector<std::array<telemetry::counter, result_names.size()>> counters_;  // indexed by the service's context
};

}  // namespace crema::http
