// The report of /actuator/conditions.
#pragma once

#include <cstdint>

#include "core/reports/condition.hpp"
#include "core/reports/report.hpp"

namespace crema::reports {

std::span<const std::string_view> condition_names();

struct shown_condition {
  static constexpr std::string_view schema_name = "condition";
  static constexpr std::string_view severities[] = {"critical", "warning", "info"};

  struct work {
    std::optional<std::uint64_t> messages{};
    std::optional<std::set<std::string>> views{}, invariants{};

    static void fields(auto&& f, auto&... r) {
      f("messages", first, r.messages...);
      f("views", first, r.views...);
      f("invariants", first, r.invariants...);
    }
  };

  std::string type{}, subject{}, severity{}, summary{}, detail{}, remedy{};
  std::string since{};
  std::optional<std::string> command{};
  std::optional<work> waiting{};
  std::optional<std::set<std::string>> nodes{};

  static void fields(auto&& f, auto&... r) {
    f("type", one_of(condition_names()), r.type...);
    f("subject", first, r.subject...);
    f("severity", one_of(severities), r.severity...);
    f("summary", first, r.summary...);
    f("detail", first, r.detail...);
    f("remedy", first, r.remedy...);
    f("since", with_keywords(R"({"format": "date-time"})"), r.since...);
    f("command", about("A shell command that starts the node that is down; see cluster.startCommand."), r.command...);
    f("waiting", first, r.waiting...);
    f("nodes", about("The nodes that report this condition."), r.nodes...);
  }
};

struct conditions {
  static constexpr std::string_view schema_name = "conditions";
  static constexpr std::string_view states[] = {"UP", "DEGRADED"};

  std::string status{};
  std::vector<shown_condition> listed{};

  static void fields(auto&& f, auto&... r) {
    f("status", one_of(states), r.status...);
    f("conditions", first, r.listed...);
  }
};

shown_condition report_of(const condition& c);

}  // namespace crema::reports
