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

/// Throws a failure that lists the system's external services if it has none of this name.
const context_declaration& service_named(const system_declaration& system, std::string_view name);
/// The request as the service gets it: with the headers that are made of the secrets.
http_request authorized(http_request request, const context_declaration& service, const service_secrets& secrets);
/// What a node's transport reports of this response.
exchange_report report_of(http_response response);

/// What a router needs for webhooks. `settings` outlive it; `secrets` are by service.
http::webhook_dependencies webhook_dependencies_of(const system_settings& settings, std::map<std::string, service_secrets> secrets);
/// A request to a node, in HTTP/1.1. Adds Host and Content-Length.
std::string bytes_of(const http_request& request);
/// A node's response, as its client sees it.
http_response plain(const http::response& response);

}  // namespace crema::testing
