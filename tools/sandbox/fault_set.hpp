// The faults of PUT /sandbox/faults, and the seeded choice of when they fire.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "testkit/rng.hpp"

namespace crema::sim {

/// The members of `defaults`, overridden by those of `given`. Throws std::invalid_argument for an unknown member or a wrong type.
nlohmann::json with_defaults(const nlohmann::json& given, nlohmann::json defaults);

class fault_set {
 public:
  fault_set() { replace(nlohmann::json::object()); }

  /// Replaces all faults. If `given` is invalid, throws std::invalid_argument and changes nothing.
  void replace(const nlohmann::json& given);
  const nlohmann::json& operator[](const char* name) const { return values_.at(name); }
  /// Draws whether a fault fires this time. `name` must be a fault whose value is a probability from 0 to 1.
  bool fires(const char* name);
  const std::map<std::string, int>& injected() const { return injected_; }

  testing::rng random{1};

 private:
  nlohmann::json values_;
  std::map<std::string, int> injected_;
};

}  // namespace crema::sim
