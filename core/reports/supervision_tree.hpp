// The report of /actuator/supervisors. report.hpp explains how reports are written and merged.
#pragma once

#include <cstdint>

#include "core/reports/circuit_breakers.hpp"
#include "core/reports/report.hpp"

namespace crema::reports {

inline constexpr std::string_view actor_states[] = {"running", "restarting", "stopped", "unavailable"};

/// An actor, with the actors that it supervises. For the root supervisor, `state` is absent.
struct supervision_tree {
  struct bulkhead_slots {
    std::int64_t in_flight = 0, concurrent_max = 0, queued = 0;

    static void fields(auto&& f, auto&... r) {
      f("inFlight", sum, r.in_flight...);
      f("maxConcurrent", sum, r.concurrent_max...);
      f("queued", sum, r.queued...);
    }
  };

  std::string name{};
  std::optional<std::string> state{}, lifetime{}, last_failure{};
  std::optional<std::uint64_t> restarts{};
  std::optional<std::int64_t> backoff_ms{};
  // Set only for a supervisor.
  std::optional<std::string> strategy{};
  std::optional<std::int64_t> intensity{}, period_ms{}, restarts_in_period{};
  std::optional<std::vector<supervision_tree>> children{};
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
    f("lifetime", first, r.lifetime...);
    f("lastFailure", first, r.last_failure...);
    f("restarts", sum, r.restarts...);
    f("backoffMs", highest, r.backoff_ms...);
    f("strategy", first, r.strategy...);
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

}  // namespace crema::reports
