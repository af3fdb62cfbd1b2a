// The report of /actuator/invariants. report.hpp explains how reports are written and merged.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view invariant_states[] = {"satisfied", "pending", "violated"};

struct invariant {
  static constexpr std::string_view schema_name = "countedInvariant";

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
  struct difference {
    static constexpr std::string_view schema_name = "invariantDifference";

    std::string of{};
    std::int64_t left = 0, right = 0;
    std::string since{}, status{};

    static void fields(auto&& f, auto&... r) {
      f("of", first, r.of...);
      f("left", first, r.left...);
      f("right", first, r.right...);
      f("since", first, r.since...);
      f("status", one_of(invariant_states), r.status...);
    }
  };

  std::string name{}, says{}, status{};
  side left{}, right{};
  std::uint64_t open = 0, violated = 0;
  std::vector<difference> differences{};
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
    f("writtenOff",
      about("What operators have written off. `difference` is the amount by which the left side exceeds the right side.", by_fields()),
      r.written_off...);
    f("comparedUntil", about("The time up to which the records of the external service have been compared.", lowest), r.compared_until...);
    f("overdue", about("Why the invariant is not known to hold."), r.overdue...);
  }
};

struct invariants {
  static constexpr std::string_view schema_name = "invariants";
  static constexpr std::string_view example = R"({
    "status": "pending", "upTo": 60, "at": "2021-02-25T04:28:24.716Z", "behind": 0, "pendingSeconds": 60,
    "invariants": [{"name": "drinks", "says": "Each valid order has a drink.", "status": "pending",
               "left": {"name": "orders", "sum": 12}, "right": {"name": "drinks", "sum": 11}, "open": 1, "violated": 0,
               "differences": [{"of": "order/17", "left": 1, "right": 0, "since": "2021-02-25T04:28:24.716Z", "status": "pending"}]}]})";

  std::string status{};
  std::uint64_t up_to = 0, behind = 0;
  json at{};  ///< the time of the last counted record, or null
  std::int64_t pending_seconds = 0;
  std::vector<invariant> all{};

  static void fields(auto&& f, auto&... r) {
    f("status", worst{invariant_states}, r.status...);
    f("upTo", sum, r.up_to...);
    f("behind", sum, r.behind...);
    f("at", with_keywords(R"({"type": ["string", "null"]})", highest), r.at...);
    f("pendingSeconds", first, r.pending_seconds...);
    f("invariants", by_name(), r.all...);
  }
};

}  // namespace crema::reports
