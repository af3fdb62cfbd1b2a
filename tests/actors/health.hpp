#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "core/reports/health_report.hpp"
#include "tests/actors/stepped_node.hpp"

namespace crema::testing {

/// The components of its probe.
inline nlohmann::json health_of(stepped_node& n) { return n.node().health().components(); }

/// A line for each cause: "drink is stopped (critical): {"invariants":["drinks"]}".
inline std::string conditions_of(stepped_node& n) {
  std::string lines;
  for (const auto& c : without_symptoms(merge_conditions(n.node().health().conditions)))
    lines +=
        c.summary() + " (" + std::string(name_of(c.severity)) + "): " + show_condition(c).value("waiting", nlohmann::json()).dump() + "\n";
  return lines;
}

/// A line for each background job that health reports as overdue: "scrub: its last error".
inline std::string overdue_jobs(stepped_node& n) {
  const auto health = health_of(n);
  std::string lines;
  for (const auto& [name, job] : health.at("backgroundJobs").at("details").items())
    if (job.at("status") != "UP") lines += name + ": " + job.value("lastError", "") + "\n";
  return lines;
}

}  // namespace crema::testing
