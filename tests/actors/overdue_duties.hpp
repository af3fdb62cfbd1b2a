#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "tests/actors/stepped_node.hpp"

namespace crema::testing {

/// A line for each duty that health reports as overdue: "scrub: its last error".
inline std::string overdue_duties(stepped_node& n) {
  const auto health = n.node().health();
  std::string lines;
  for (const auto& [name, duty] : health.at("duties").at("details").items())
    if (duty.at("status") != "UP") lines += name + ": " + duty.value("lastError", "") + "\n";
  return lines;
}

}  // namespace crema::testing
