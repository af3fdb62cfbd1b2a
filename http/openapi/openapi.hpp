// OpenAPI 3.1 of a system, from the declaration that its routes are made from. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <span>
#include <string>

#include <crema/declaration.hpp>
#include "core/encoding/json.hpp"
#include "http/resources/routes.hpp"
#include "http/settings.hpp"

namespace crema::http {

/// `prefix`: the system prefix. `own`: the system's settings; the webhooks of the
/// services that they use are described. nullptr: no webhooks are.
nlohmann::json openapi_document(std::span<const fixed_path> paths, const system_declaration& system, const server_settings& settings,
                                const std::string& prefix, const system_settings* own = nullptr);

/// What GET /profile/{collection} answers: the JSON Schema of a resource.
std::string profile_of(const system_declaration& system, const resource_declaration& resource);

}  // namespace crema::http
