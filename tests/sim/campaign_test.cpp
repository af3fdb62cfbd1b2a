// The seeds that every run of the tests simulates. A failure prints the command of crema-sim that repeats it.
#include "tests/sim/campaign.hpp"

#include <catch2/catch.hpp>
#include <iostream>

#include "core/base/telemetry/log.hpp"

namespace crema::sim::campaign_test {

namespace {

campaign of_one_node() { return {.last = 200}; }
campaign of_clusters() { return {.last = 20, .nodes = 3}; }

bool passes(const campaign& c) {
  const bool was_muted = telemetry::mute_log(true);  // faults make thousands of warnings
  const auto failed_seed = run_campaign(c, std::cout);
  telemetry::mute_log(was_muted);
  return !failed_seed;
}

}  // namespace

TEST_CASE("simulation: 200 seeds over every system") { CHECK(passes(of_one_node())); }

TEST_CASE("simulation: 20 seeds of clusters") { CHECK(passes(of_clusters())); }

// crema-sim --canary chooses runs that suit the canary. Here it is planted in the runs above, as a real bug would be.
TEST_CASE("simulation: those seeds find each canary of the engine", "[slow]") {
  telemetry::mute_log(true);
  const auto name = GENERATE(from_range(canary_names()));
  const auto broken = *find_canary(name);
  if (needs_services(broken)) return;  // cafe/payments_test.cpp
  auto c = needs_cluster(broken) ? of_clusters() : of_one_node();
  c.last = std::max<std::uint64_t>(c.last, 100);  // with "80 more seeds of clusters" in tests/CMakeLists.txt
  bool is_found = false;
  for (auto seed = c.first; seed <= c.last && !is_found; ++seed) {
    auto plan = plan_of(c, seed);
    plan.broken = broken;
    if (plan.on_files == needs_files(broken)) is_found = !run(workload_of(c, seed), plan).found.none();
  }
  CAPTURE(name);
  CHECK(is_found);
}

}  // namespace crema::sim::campaign_test
