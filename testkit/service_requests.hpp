// Helpers for simulating external services, shared by test_node and the simulation.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include <crema/declaration.hpp>
#include <crema/testing/expect.hpp>
#include "core/ports/service_transport.hpp"
#include "http/handlers/router.hpp"

namespace crema::testing {

/// Returns the external service of this name. If there is none, throws a `failure` that lists the system's external services.
const context_declaration& service_named(const system_declaration& system, std::string_view name);
/// Returns the request as the service receives it, that is, with the authorization headers that are derived from `secrets`.
http_request authorized(http_request request, const context_declaration& service, const service_secrets& secrets);
/// Converts a service's response to the report that a node's real transport would produce, including the Retry-After delay.
exchange_report report_of(http_response response);

/// Returns what an HTTP router needs to handle webhooks. `settings` must outlive the result. `secrets` is keyed by the service's name.
http::webhook_dependencies webhook_dependencies_of(const system_settings& settings, std::map<std::string, service_secrets> secrets);
/// Serializes a request to a node as HTTP/1.1, adding the headers Host and Content-Length.
std::string bytes_of(const http_request& request);
/// Converts a node's internal response to the status, headers and body that a client receives.
http_response plain(const http::response& response);

}  // namespace crema::testing
