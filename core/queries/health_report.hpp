// What a process knows of its own health. Its parts report facts and conditions, and every status follows from the conditions. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include <crema/time.hpp>
#include "core/base/telemetry/duty.hpp"
#include "core/queries/condition.hpp"

namespace crema {

struct health_report {
  nlohmann::json details = nlohmann::json::object();  ///< by component, without a status
  std::vector<condition> conditions{};                ///< several may have the same type and subject

  /// Shows the duty in the component `duties`, and adds a condition if it is overdue. Of two with one name, the more urgent is shown.
  /// `causes` and `waiting`: of that condition.
  void add_duty(const telemetry::duty& d, timestamp now, std::vector<condition_key> causes = {}, waiting_work waiting = {});
  /// The details of one of several shards go below `shards` of their components.
  void add_shard(std::size_t number, health_report of_shard);

  /// The components of /actuator/health: each has its details, its status, and its conditions as `problems`.
  nlohmann::json components() const;
};

/// "The duty 'backup' is overdue. It has succeeded up to …. Last error: …"
std::string describe_overdue(const telemetry::duty& d, timestamp now);

/// The worst of their statuses: "UP", "DEGRADED" or "DOWN".
std::string overall_status(const nlohmann::json& components);

}  // namespace crema
