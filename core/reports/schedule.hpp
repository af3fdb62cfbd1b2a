// An entry of /actuator/schedules.
#pragma once

#include "core/reports/report.hpp"

namespace crema::reports {

struct schedule {
  static constexpr std::string_view schema_name = "schedule";

  std::string name{}, cron{}, time_zone{};
  std::optional<std::string> last_due{}, next_due{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("cron", first, r.cron...);
    f("timeZone", first, r.time_zone...);
    f("lastDue", first, r.last_due...);
    f("nextDue", first, r.next_due...);
  }
};

}  // namespace crema::reports
