// The report of /actuator/circuitbreakers. report.hpp explains how reports are written and merged.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view circuit_states[] = {"CLOSED", "HALF_OPEN", "OPEN"};

struct circuit_breaker {
  struct call_counts {
    std::uint64_t calls = 0, failed = 0, slow = 0;

    static void fields(auto&& f, auto&... r) {
      f("calls", sum, r.calls...);
      f("failed", sum, r.failed...);
      f("slow", sum, r.slow...);
    }
  };
  struct outcome_counts {
    std::uint64_t passed = 0, rejected = 0, timed_out = 0, failed = 0;

    static void fields(auto&& f, auto&... r) {
      f("passed", sum, r.passed...);
      f("rejected", sum, r.rejected...);
      f("timedOut", sum, r.timed_out...);
      f("failed", sum, r.failed...);
    }
  };

  std::string state{};
  std::int64_t in_flight = 0, queued = 0;
  call_counts window{};
  outcome_counts total{};
  json limits{};                 ///< the breaker's settings, by name
  std::optional<json> opened{};  ///< when and why the breaker opened
  std::optional<std::string> unreachable{};

  static void fields(auto&& f, auto&... r) {
    f("state", worst{circuit_states}, r.state...);
    f("inFlight", sum, r.in_flight...);
    f("queued", sum, r.queued...);
    f("window", by_fields(), r.window...);
    f("total", by_fields(), r.total...);
    f("limits", first, r.limits...);
    f("opened", latest_opening, r.opened...);
    f("unreachable", first, r.unreachable...);
  }
  static void latest_opening(json& into, const json& other) {
    if (into.at("at") < other.at("at")) into = other;
  }
};

struct circuit_breakers {
  std::map<std::string, circuit_breaker> by_context{};

  static void fields(auto&& f, auto&... r) { f("circuitBreakers", by_name(), r.by_context...); }
};

}  // namespace crema::reports
