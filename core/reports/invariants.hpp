// The report of /actuator/invariants. report.hpp explains how reports are written and merged.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view invariant_states[] = {"satisfied", "pending", "violated"};

struct invariant {
  struct side {
    std::string name{};
    std::int64_t amount = 0;

    static void fields(auto&& f, auto&... r) {
      f("name", first, r.name...);
      f("sum", sum, r.amount...);
    }
  };
  struct write_offs {
    std::uint64_t ids = 0;
    std::int64_t difference = 0;

    static void fields(auto&& f, auto&... r) {
      f("ids", sum, r.ids...);
      f("difference", sum, r.difference...);
    }
  };

  std::string name{}, says{}, status{};
  side left{}, right{};
  std::uint64_t open = 0, violated = 0;
  rows differences{};
  std::optional<std::uint64_t> groups{};
  std::optional<write_offs> written_off{};
  std::optional<std::string> compared_until{}, overdue{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("says", first, r.says...);
    f("status", worst{invariant_states}, r.status...);
    f("left", by_fields(), r.left...);
    f("right", by_fields(), r.right...);
    f("open", sum, r.open...);
    f("violated", sum, r.violated...);
    f("differences", appended, r.differences...);
    f("groups", sum, r.groups...);
    f("writtenOff", by_fields(), r.written_off...);
    f("comparedUntil", lowest, r.compared_until...);
    f("overdue", first, r.overdue...);
  }
};

struct invariants {
  std::string status{};
  std::uint64_t up_to = 0, behind = 0;
  json at{};  ///< the time of the last counted record, or null
  std::int64_t pending_seconds = 0;
  std::vector<invariant> all{};

  static void fields(auto&& f, auto&... r) {
    f("status", worst{invariant_states}, r.status...);
    f("upTo", sum, r.up_to...);
    f("behind", sum, r.behind...);
    f("at", highest, r.at...);
    f("pendingSeconds", first, r.pending_seconds...);
    f("invariants", by_name(), r.all...);
  }
};

}  // namespace crema::reports
