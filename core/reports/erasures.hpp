// The reports of /actuator/erasures.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

struct erasure {
  static constexpr std::string_view schema_name = "erasure";
  static constexpr std::string_view states[] = {"searching", "redacting", "rechecking", "purging", "complete", "previewed"};

  std::string id{}, requested_at{}, state{};
  std::uint64_t aggregates = 0;
  std::set<std::string> waits_for{};
  std::optional<std::vector<std::string>> would_erase{};

  static void fields(auto&& f, auto&... r) {
    f("id", first, r.id...);
    f("requestedAt", first, r.requested_at...);
    f("state", one_of(states), r.state...);
    f("aggregates", first, r.aggregates...);
    f("waitsFor", first, r.waits_for...);
    f("wouldErase", about("The paths of the resources that an erasure would change. Present only for a dry run."), r.would_erase...);
  }
};

struct erasures {
  static constexpr std::string_view schema_name = "erasures";

  std::vector<std::string> personal_fields{};
  std::vector<erasure> listed{};

  static void fields(auto&& f, auto&... r) {
    f("fields", first, r.personal_fields...);
    f("erasures", first, r.listed...);
  }
};

}  // namespace crema::reports
