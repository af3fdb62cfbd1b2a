// Validates a test's settings against the declaration, as `crema serve` does.
#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema::testing {

/// Throws `failure` if the system has no setting of this name, or if the value has the wrong type or is out of the setting's bounds.
void check_setting(const system_declaration& system, const std::string& name, const setting_value& is);
/// Throws `failure` if `secrets` contains a secret that the service does not declare.
void check_secrets(const context_declaration& service, const service_secrets& secrets);
/// Throws `failure` unless `code` is empty or an ISO 4217 currency code, such as "EUR".
void check_currency(const std::string& code);

}  // namespace crema::testing
