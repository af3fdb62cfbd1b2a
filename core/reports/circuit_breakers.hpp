// The report of /actuator/circuitbreakers. report.hpp explains how reports are written and merged.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view circuit_states[] = {"CLOSED", "HALF_OPEN", "OPEN"};

struct circuit_breaker {
  static constexpr std::string_view schema_name = "circuitBreaker";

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
  struct settings {
    std::int64_t concurrent_max = 0, queued_max = 0, call_timeout_ms = 0, failure_rate_percent = 0, open_ms = 0;

    static void fields(auto&& f, auto&... r) {
      f("maxConcurrent", first, r.concurrent_max...);
      f("maxQueued", first, r.queued_max...);
      f("callTimeoutMs", first, r.call_timeout_ms...);
      f("failureRatePercent", first, r.failure_rate_percent...);
      f("openMs", first, r.open_ms...);
    }
  };
  /// When and why the breaker opened.
  struct opening {
    std::string at{};
    std::uint64_t calls = 0, failed = 0, slow = 0;
    std::optional<std::string> last_error{};

    static void fields(auto&& f, auto&... r) {
      f("at", first, r.at...);
      f("calls", first, r.calls...);
      f("failed", first, r.failed...);
      f("slow", first, r.slow...);
      f("lastError", first, r.last_error...);
    }
  };

  std::string state{};
  std::int64_t in_flight = 0, queued = 0;
  call_counts window{};
  outcome_counts total{};
  settings limits{};
  std::optional<opening> opened{};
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
  static void latest_opening(opening& into, const opening& other) {
    if (into.at < other.at) into = other;
  }
};

struct circuit_breakers {
  static constexpr std::string_view schema_name = "circuitBreakers";

  std::map<std::string, circuit_breaker> by_context{};

  static void fields(auto&& f, auto&... r) { f("circuitBreakers", by_name(), r.by_context...); }
};

}  // namespace crema::reports
