// The fakes of a module's external services, together with the settings that make a simulated system use them. Pass this to
// simulation::services().
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <crema/declaration.hpp>
#include <crema/testing/fake_service.hpp>

namespace crema::testing {

struct fake_services {
  /// A function that creates each fake, by the name of the external service.
  using factories = std::map<std::string, std::function<std::unique_ptr<fake_service>(service_environment&)>>;

  factories fakes;
  std::map<std::string, std::vector<setting_value>> settings;  ///< the possible values of each setting; each seed chooses one value
  std::string currency;                                        ///< the currency of money in generated commands; if empty, any currency
  /// The contexts of the module. They are exempt from the simulation's coverage check, which requires each command to be accepted in at
  /// least one run.
  std::vector<std::string> contexts;
};

}  // namespace crema::testing
