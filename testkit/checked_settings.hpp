// Validates a test's settings against the declaration, as `crema serve` does.
#pragma once

#include <string>

#include <crema/declaration.hpp>

namespace crema::testing {

/// Throws a failure if the system has no such setting, or the value is of another type or out of its bounds.
void check_setting(const system_declaration& system, const std::string& name, const setting_value& is);
/// Throws a failure for a secret that the service does not declare.
void check_secrets(const context_declaration& service, const service_secrets& secrets);
/// Throws a failure unless it is empty or a currency's code.
void check_currency(const std::string& code);

}  // namespace crema::testing
