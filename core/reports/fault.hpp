// The reports of /actuator/faults.
#pragma once

#include <cstdint>

#include "core/reports/report.hpp"

namespace crema::reports {

struct fault {
  static constexpr std::string_view schema_name = "fault";
  static constexpr std::string_view states[] = {"over", "on"};

  std::uint64_t id = 0;
  std::string target{}, kind{};
  std::uint64_t fired = 0;
  std::string state{};
  std::optional<double> rate{};
  std::optional<std::uint64_t> count{};
  std::optional<std::int64_t> duration_ms{}, delay_min_ms{}, delay_max_ms{}, by_ms{};
  std::optional<std::uint64_t> seed{};
  std::optional<std::string> note{};
  std::optional<std::uint64_t> shard{};

  static void fields(auto&& f, auto&... r) {
    f("id", first, r.id...);
    f("target", first, r.target...);
    f("kind", first, r.kind...);
    f("fired", sum, r.fired...);
    f("state", worst{states}, r.state...);
    f("rate", first, r.rate...);
    f("count", first, r.count...);
    f("durationMs", first, r.duration_ms...);
    f("delayMinMs", first, r.delay_min_ms...);
    f("delayMaxMs", first, r.delay_max_ms...);
    f("byMs", first, r.by_ms...);
    f("seed", first, r.seed...);
    f("note", first, r.note...);
    f("shard", first, r.shard...);
  }
};

struct removed_faults {
  static constexpr std::string_view schema_name = "removed";

  std::uint64_t removed = 0;

  static void fields(auto&& f, auto&... r) { f("removed", sum, r.removed...); }
};

}  // namespace crema::reports
