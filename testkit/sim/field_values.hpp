// JSON bodies for commands, generated from their fields. Each value is within the field's limits, and comes from a pool of about three,
// so that commands collide: two orders want the same seat, and an order names a product that another command has added.
#pragma once

#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "testkit/sim/workload.hpp"

namespace crema::sim {

/// By the name of a field, at any depth: the values that it takes in place of generated ones.
using chosen_values = std::map<std::string, std::vector<nlohmann::json>, std::less<>>;

struct value_sources {
  const system_declaration& system;
  const chosen_values& chosen;
  const client_knowledge& known;  ///< for a field that holds the number of an aggregate
  const std::string& currency;    ///< of all money; empty: the field's example
};

nlohmann::json generate_body(const record_type& command, const value_sources& from, testing::rng& random);

}  // namespace crema::sim
