// The differential simulation: a system gives the same answers in one process and as microservices.
#include <crema/testing/simulation.hpp>

#include <catch2/catch.hpp>

#include "tests/support/systems.hpp"
#include "tests/support/theater.hpp"

namespace crema::theater::layouts_test {

using testing::simulation;

TEST_CASE("layouts: children, timers, schedules, fan-outs, reference data and an erasure agree") {
  const auto report = simulation(declare).microservices().seeds(12).run();
  CHECK(report.events_never_recorded.size() <= 2);  // those of the schedule
}

TEST_CASE("layouts: each of Crema's systems agrees", "[slow]") {
  for (const auto& name : system_names()) {
    const auto report = simulation([&] { return find_system(name); }).microservices().seeds(4).try_run();
    INFO(name << ": " << to_string(report));
    CHECK(report.seed == 0);
  }
}

TEST_CASE("layouts: given a rule that decides otherwise the second time, then the report shows the difference, and a short run") {
  const auto counts_its_calls = [] {
    auto system = declare();
    auto& rule = system.contexts[system.context_named("bill").index].commands.front();
    rule.decide = [](const void*, const void*, const given&) -> result<outcome> {
      static std::int64_t calls = 0;
      return record_event<billed>(price{++calls}, status{stage::open});
    };
    return system;
  };
  const auto report = simulation(counts_its_calls).microservices().try_run();
  CHECK(report.seed == 1);
  CHECK_THAT(to_string(report), Catch::Contains("the events of bill/") && Catch::Contains(" differ. One process: Billed") &&
                                    Catch::Contains("The layout: the microservices "));
  CHECK(report.requests.size() < 5);
}

}  // namespace crema::theater::layouts_test
