// The rules of /actuator/health: what a duty's status is, and what the status of a whole node is. Pure.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include <crema/time.hpp>
#include "core/base/telemetry/duty.hpp"

namespace crema {

/// "DEGRADED" if it is overdue, else "UP".
const char* duty_status(const telemetry::duty& d);
/// "The duty 'backup' is overdue. It has succeeded up to …. Last error: …"
std::string describe_overdue(const telemetry::duty& d, timestamp now);

/// Adds them to the component `duties`.
void add_duties(nlohmann::json& components, const std::vector<telemetry::duty>& duties, timestamp now);
/// Adds the component `duties` of another shard. Of two duties with one name, the one that is due first stays.
void merge_duties(nlohmann::json& components, const nlohmann::json& duties);

/// The worst of their statuses: "UP", "DEGRADED" or "DOWN".
std::string overall_status(const nlohmann::json& components);

}  // namespace crema
