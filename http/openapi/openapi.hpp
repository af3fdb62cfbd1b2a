// Generates a system's OpenAPI 3.1 document from the same declaration as its routes. All functions are pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>

#include <crema/declaration.hpp>
#include "core/encoding/json.hpp"
#include "http/resources/routes.hpp"
#include "http/settings.hpp"

namespace crema::http {

/// Returns the document for /openapi.json. `prefix` is the system's path prefix. `own` has the system's settings, which decide which
/// external services are in use; only the webhooks of those services are described. If `own` is nullptr, no webhooks are described.
nlohmann::json openapi_document(std::span<const fixed_path> paths, const system_declaration& system, const server_settings& settings,
                                const std::string& prefix, const system_settings* own = nullptr);

/// Returns the JSON Schema of a resource, which is the response to GET /profile/{collection}.
std::string profile_of(const system_declaration& system, const resource_declaration& resource);

}  // namespace crema::http
