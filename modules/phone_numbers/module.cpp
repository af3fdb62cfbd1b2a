#include <algorithm>

#include <crema/phone_numbers.hpp>
#include "app/module/node_module.hpp"
#include "config/binder.hpp"
#include "modules/phone_numbers/numbering_plan.hpp"

namespace crema::phone_numbers {

namespace {

constexpr char country_setting[] = "phone.country", default_country[] = "KR";

// Every CLI command validates the settings. The default country is accepted without a lookup, so that these commands need not load the
// numbering plans.
bool is_country(std::string_view code) { return code.empty() || code == default_country || has_numbering_plan(code); }

class phone_numbers_module final : public node_module {
 public:
  void bind_settings(const config::binder& bind, config::node_settings&, std::span<const system_declaration>) override {
    bind(country_, country_setting, config::text("an ISO 3166 country code, such as KR", is_country),
         "Country assumed for phone numbers without a country code. It must be the same on all nodes, and cannot be changed once a record "
         "with a phone number field, such as an order, is stored. If empty, phone numbers are not validated or normalized.");
  }

  void add_formats(system_declaration& system) const override {
    if (std::ranges::count(system.used_formats(), &format) == 0) return;
    const auto& country = system.formats.settings.try_emplace(country_setting, country_).first->second;
    if (!country.empty()) system.formats.parsers[&format] = parser_for(country);
  }

 private:
  std::string country_ = default_country;
};

}  // namespace

std::unique_ptr<node_module> make_module() { return std::make_unique<phone_numbers_module>(); }

}  // namespace crema::phone_numbers
