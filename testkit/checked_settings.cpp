#include "testkit/checked_settings.hpp"

#include <algorithm>

#include <crema/money.hpp>
#include <crema/testing/expect.hpp>
#include "config/text_formats.hpp"

namespace crema::testing {

void check_setting(const system_declaration& system, const std::string& name, const setting_value& is) {
  const auto declared = std::ranges::find(system.settings, name, &setting_declaration::name);
  if (declared == system.settings.end()) {
    std::string known;
    for (const auto& s : system.settings) known.append(known.empty() ? "" : ", ").append(s.name);
    throw failure(system.name + " has no setting '" + name + "'; it has " + (known.empty() ? "none" : known) + ".");
  }
  if (is.index() != declared->default_value.index()) throw failure("The setting '" + name + "' must be of the type of its default.");
  if (std::holds_alternative<bool>(is)) return;
  const auto* const text = std::get_if<std::string>(&is);
  const auto size = text != nullptr ? std::ssize(*text) : std::get<std::int64_t>(is);
  if (size < declared->min || size > declared->max)
    throw failure("The setting '" + name + "' must " + (text != nullptr ? "have a length" : "be") + " from " +
                  std::to_string(declared->min) + " to " + std::to_string(declared->max) + ".");
}

void check_secrets(const context_declaration& service, const service_secrets& secrets) {
  std::string known;
  for (const auto& s : service.service->secrets) known.append(known.empty() ? "" : ", ").append(s.name);
  for (const auto& [name, is] : secrets)
    if (std::ranges::count(service.service->secrets, name, &secret_declaration::name) == 0)
      throw failure(service.name + " has no secret '" + name + "'; it has " + (known.empty() ? "none" : known) + ".");
}

void check_currency(const std::string& code) {
  if (!code.empty() && !is_currency_code(code)) throw failure("'" + code + "' is not a currency; use a code of ISO 4217, such as \"EUR\".");
}

}  // namespace crema::testing
