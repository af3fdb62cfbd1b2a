// Replicas with real logs and states, under failures of connections, processes and power.
#include <catch2/catch.hpp>

#include "app/testkit/seeds.hpp"
#include "tests/cluster/simulated_replicas.hpp"

namespace crema::replica_simulation_test {

using crema::testing::run_replicas;

TEST_CASE("replicas: given kills, power cuts, cut links and new members, then all have what was acknowledged, and none what was refused") {
  const auto [first, last] = crema::testing::seeds(300);  // power cuts rarely coincide with the replacement of a state
  crema::testing::replicas_run all;
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    const auto run = run_replicas(seed);
    REQUIRE(run.fault == "");
    all.acknowledged += run.acknowledged;
    all.killed += run.killed;
    all.power_cuts += run.power_cuts;
    all.replaced += run.replaced;
    all.offered_again += run.offered_again;
  }
  if (first == last) return;
  const auto runs = last - first + 1;
  CAPTURE(all.acknowledged, all.killed, all.power_cuts, all.replaced, all.offered_again);
  CHECK(all.acknowledged > 20 * runs);
  CHECK(all.killed > runs);
  CHECK(all.power_cuts > runs / 2);
  CHECK(all.replaced > runs / 4);
  CHECK(all.offered_again > runs / 10);  // a copy that did not arrive
}

// Few seeds reach this case. If the mutant copy-of-another-state survives, search for a new seed with CREMA_SEEDS.
TEST_CASE("replicas: given another copy of the state than the one that is offered, then it is not installed") {
  CHECK(run_replicas(1341).fault == "");
}

TEST_CASE("replicas: the simulation detects disks that ignore syncs") {
  std::uint64_t found = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) found += run_replicas(seed, true).fault.empty() ? 0 : 1;
  CHECK(found > 5);
}

}  // namespace crema::replica_simulation_test
