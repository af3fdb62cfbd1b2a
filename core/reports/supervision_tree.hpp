// The report of /actuator/supervisors. report.hpp explains how reports are written and merged.
#pragma once

#include <cstdint>

#include "core/reports/circuit_breakers.hpp"
#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view actor_states[] = {"running", "restarting", "stopped", "unavailable"};
inline constexpr std::string_view strategies[] = {"one_for_one"}, lifetimes[] = {"permanent"};

/// An actor, with the actors that it supervises.
struct supervised {
  static constexpr std::string_view schema_name = "supervised";

  struct bulkhead_slots {
    std::int64_t in_flight = 0, concurrent_max = 0, queued = 0;

    static void fields(auto&& f, auto&... r) {
      f("inFlight", sum, r.in_flight...);
      f("maxConcurrent", sum, r.concurrent_max...);
      f("queued", sum, r.queued...);
    }
  };

  std::string name{}, state{}, lifetime{};
  std::uint64_t restarts = 0;
  std::optional<std::string> last_failure{};
  std::optional<std::int64_t> backoff_ms{};
  // Set only for a supervisor.
  std::optional<std::string> strategy{};
  std::optional<std::int64_t> intensity{}, period_ms{}, restarts_in_period{};
  std::optional<std::vector<supervised>> children{};
  // These members are set only for a context's supervisor. `active` is also set for a partition's supervisor.
  std::optional<bool> running{};
  std::optional<std::int64_t> active{}, mailbox{};
  std::optional<std::uint64_t> entity_and_child_restarts{};
  // Set only for a bulkhead.
  std::optional<std::string> circuit{};
  std::optional<bulkhead_slots> slots{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("state", worst{actor_states}, r.state...);
    f("lifetime", one_of(lifetimes), r.lifetime...);
    f("lastFailure", first, r.last_failure...);
    f("restarts", sum, r.restarts...);
    f("backoffMs", highest, r.backoff_ms...);
    f("strategy", one_of(strategies), r.strategy...);
    f("intensity", first, r.intensity...);
    f("periodMs", first, r.period_ms...);
    // The highest value, not the sum, because the restart limit applies to each shard separately.
    f("restartsInPeriod", highest, r.restarts_in_period...);
    f("children", by_name(), r.children...);
    f("running", everywhere, r.running...);
    f("active", sum, r.active...);
    f("mailbox", sum, r.mailbox...);
    f("entityAndChildRestarts", sum, r.entity_and_child_restarts...);
    f("circuit", worst{circuit_states}, r.circuit...);
    f("slots", by_fields(), r.slots...);
  }
};

/// The root supervisor.
struct supervision_tree {
  static constexpr std::string_view schema_name = "supervisionTree";

  std::string name{}, strategy{};
  std::int64_t intensity = 0, period_ms = 0, restarts_in_period = 0;
  std::vector<supervised> children{};

  static void fields(auto&& f, auto&... r) {
    f("name", first, r.name...);
    f("strategy", one_of(strategies), r.strategy...);
    f("intensity", first, r.intensity...);
    f("periodMs", first, r.period_ms...);
    f("restartsInPeriod", highest, r.restarts_in_period...);
    f("children", by_name(), r.children...);
  }
};

}  // namespace crema::reports
