// The health of one process. The components of the process add details and conditions to the report, and every status is then derived from
// the conditions.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include <crema/time.hpp>
#include "core/base/telemetry/background_job.hpp"
#include "core/reports/condition.hpp"
#include "core/reports/health_components.hpp"

namespace crema {

struct health_report {
  nlohmann::json details = nlohmann::json::object();  ///< by component, without a status
  std::vector<condition> conditions{};                ///< several conditions may have the same type and subject

  /// Sets or changes the details of one of reports::health_components.
  template <class Component>
  void set(const Component& component) {
    details[Component::component] = reports::write(component);
  }
  template <class Component>
  void change(const auto& how) {
    auto component = reports::read<Component>(details.value(Component::component, nlohmann::json::object()));
    how(component);
    set(component);
  }

  /// Adds a background job to the component `backgroundJobs`. If the job is overdue, also adds a health condition (a problem) with the
  /// given possible `causes` and blocked work (`waiting`). If two jobs have the same name, the more urgent job is shown.
  void add_job(const telemetry::background_job& d, timestamp now, std::vector<condition_key> causes = {}, waiting_work waiting = {});
  /// Merges the report of one of several shards. The shard's details appear under the key `shards` of each component.
  void add_shard(std::size_t number, health_report of_shard);

  /// The components of /actuator/health: each has its details, its status, and its conditions as `problems`.
  nlohmann::json components() const;
};

/// Describes an overdue job in sentences: "The background job 'backup' is overdue. It has succeeded up to …. Last error: …"
std::string describe_overdue(const telemetry::background_job& d, timestamp now);

/// The worst status of any component: "UP", "DEGRADED" or "DOWN".
std::string overall_status(const nlohmann::json& components);

}  // namespace crema
