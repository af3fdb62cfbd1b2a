// The fakes of a module's external services, with all that a simulation needs to reach them: simulation::services().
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
  /// By the name of the external service.
  using factories = std::map<std::string, std::function<std::unique_ptr<fake_service>(service_environment&)>>;

  factories fakes;
  std::map<std::string, std::vector<setting_value>> settings;  ///< each seed takes one value of each
  std::string currency;                                        ///< of the money in generated commands; empty: any
  std::vector<std::string> contexts;                           ///< the module's own: no run has to accept their commands
};

}  // namespace crema::testing
