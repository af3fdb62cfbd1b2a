// The status of an external service, as /actuator/calls and the health report show it.
#pragma once

#include <cstdint>

#include "core/reports/circuit_breakers.hpp"
#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view service_states[] = {"running", "stopped", "paused"};

struct external_service {
  static constexpr std::string_view schema_name = "externalService";

  std::string name{}, state{}, circuit{};
  std::int64_t waiting = 0;
  std::optional<std::int64_t> oldest_age_ms{};
  std::optional<std::string> missing_setting{}, unauthorized{}, rejection_reason{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("state", worst{service_states}, r.state...);
    f("circuit", worst{circuit_states}, r.circuit...);
    f("waiting", about("Calls that have no result yet.", sum), r.waiting...);
    f("oldestAgeMs", highest, r.oldest_age_ms...);
    f("missingSetting", first, r.missing_setting...);
    f("unauthorized", first, r.unauthorized...);
    f("rejection", first, r.rejection_reason...);
  }
};

}  // namespace crema::reports
