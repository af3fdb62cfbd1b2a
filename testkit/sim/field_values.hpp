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

/// The values that a test has chosen in place of generated values, by field name. A name matches a field at any depth of a command.
using chosen_values = std::map<std::string, std::vector<nlohmann::json>, std::less<>>;

struct value_sources {
  const system_declaration& system;
  const chosen_values& chosen;
  const client_knowledge& known;  ///< for a field that holds the id of an aggregate
  const std::string& currency;    ///< the currency of all money fields; if empty, each field's example decides
};

nlohmann::json generate_body(const record_type& command, const value_sources& from, testing::rng& random);

}  // namespace crema::sim
