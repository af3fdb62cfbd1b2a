// The reports that the HTTP server makes itself (core/reports/report.hpp).
#pragma once

#include <array>
#include <cstdint>

#include "core/base/telemetry/time_series.hpp"
#include "core/reports/report.hpp"

namespace crema::reports {

struct probe {
  static constexpr std::string_view schema_name = "status";
  static constexpr std::string_view states[] = {"UP", "DOWN"};

  std::string status{};

  static void fields(auto&& f, auto&... r) { f("status", one_of(states), r.status...); }
};

struct info {
  static constexpr std::string_view schema_name = "info";

  std::string name{}, version{}, system{}, time_zone_rules{};
  std::vector<std::string> contexts{}, unused{};
  std::map<std::string, std::string> collections{};
  std::optional<std::string> time_zone{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("version", first, r.version...);
    f("system", first, r.system...);
    f("timeZoneRules", first, r.time_zone_rules...);
    f("contexts", first, r.contexts...);
    f("unused", first, r.unused...);
    f("collections", about("The collection of each context, with which a name such as order/11 becomes a URL."), r.collections...);
    f("timeZone", about("The time zone of the settings. Absent if the system's data set the zone."), r.time_zone...);
  }
};

struct history {
  static constexpr std::string_view schema_name = "history";

  struct all_series {
    static constexpr std::string_view meanings[] = {"Completed customer requests per second, excluding event streams.",
                                                    "Customer requests per second with a 5xx response.",
                                                    "Median latency of customer requests, in milliseconds.",
                                                    "99th percentile latency, in milliseconds.",
                                                    "Mean commit duration.",
                                                    "Events per second.",
                                                    "Messages in mailboxes and outboxes, and records that wait for a commit.",
                                                    "Active aggregates.",
                                                    "Restarts per second.",
                                                    "New dead letters per second.",
                                                    "Memory, in 1,000,000 bytes.",
                                                    "CPU usage; 100 is one core."};
    static_assert(std::size(meanings) == telemetry::time_series::names.size());

    std::array<std::vector<json>, std::size(meanings)> values{};

    static void fields(auto&& f, auto&... r) {
      const auto numbers = with_keywords(R"({"items": {"type": ["number", "null"], "format": "double"}})");
      for (std::size_t i = 0; i < std::size(meanings); ++i)
        f(telemetry::time_series::names[i].data(), about(meanings[i], numbers), r.values[i]...);
    }
  };

  std::int64_t step_seconds = 0;
  std::string to{};
  all_series series{};
  std::optional<std::vector<std::string>> nodes{};

  static void fields(auto&& f, auto&... r) {
    f("stepSeconds", first, r.step_seconds...);
    f("to", about("When the last value of each series was taken.", with_keywords(R"({"format": "date-time"})")), r.to...);
    f("series", about("All series have the same length, oldest value first. Missing values are null."), r.series...);
    f("nodes",
      about("The nodes that have answered. For a duration, the series shows the maximum of these nodes. All other values are added up."),
      r.nodes...);
  }
};

struct rejected_sender {
  static constexpr std::string_view schema_name = "rejectedSender";

  std::string id{};
  std::int64_t remaining_ms = 0;
  std::optional<std::string> name{}, reason{};

  static void fields(auto&& f, auto&... r) {
    f("id", first, r.id...);
    f("remainingMs", highest, r.remaining_ms...);
    f("name", about("The sender's name. It is known once a command of the sender has been rejected."), r.name...);
    f("reason", about("The last failure that the sender caused. Omitted if the node on which it happened does not answer."), r.reason...);
  }
};

struct passed_barrier {
  static constexpr std::string_view schema_name = "barrier";
  static constexpr std::string_view states[] = {"complete"};

  std::string status{};

  static void fields(auto&& f, auto&... r) { f("status", one_of(states), r.status...); }
};

struct pending_effect {
  static constexpr std::string_view schema_name = "pendingEffect";
  static constexpr std::string_view kinds[] = {"message",   "call",       "notification",   "timer", "commit decision", "view", "build",
                                               "view copy", "invariants", "reference data", "shard"};

  std::string kind{}, state{};
  bool is_blocked = false;
  std::optional<std::string> name{}, last_error{};

  static void fields(auto&& f, auto&... r) {
    f("kind", one_of(kinds), r.kind...);
    f("state", first, r.state...);
    f("blocked", about("Whether the work cannot finish until an operator acts."), r.is_blocked...);
    f("name", first, r.name...);
    f("lastError", first, r.last_error...);
  }
};

struct import_outcome {
  static constexpr std::string_view schema_name = "importOutcome";

  struct stop {
    static constexpr std::string_view schema_name = "importStop";

    std::uint64_t line = 0;
    std::string detail{};
    bool is_retryable = false;

    static void fields(auto&& f, auto&... r) {
      f("line", first, r.line...);
      f("detail", first, r.detail...);
      f("retryable", first, r.is_retryable...);
    }
  };

  std::uint64_t imported = 0, skipped = 0;
  std::optional<stop> stopped{};

  static void fields(auto&& f, auto&... r) {
    f("imported", first, r.imported...);
    f("skipped", first, r.skipped...);
    f("stopped", first, r.stopped...);
  }
};

struct backup {
  static constexpr std::string_view schema_name = "backup";

  std::string directory{};

  static void fields(auto&& f, auto&... r) {
    f("directory", about("A new or empty directory.", with_keywords(R"({"minLength": 1})")), r.directory...);
  }
};

}  // namespace crema::reports
