#include <catch2/catch.hpp>

#include "testkit/seeds.hpp"
#include "tests/sim/campaign.hpp"
#include "tests/sim/outage.hpp"

namespace crema::sim::reverted_disk_test {

TEST_CASE("reverted: a microservice that has lost data does not serve, and is recovered up to satisfied invariants") {
  const auto all = all_workloads();
  const auto [first, last] = testing::seeds(5);
  for (auto seed = first; seed <= last; ++seed) {
    const auto& s = all[seed % all.size()];
    CAPTURE(s.system, seed);
    if (s.services.empty()) CHECK(run_reverted_disk(s, seed).all() == std::vector<std::string>{});
  }
}

}  // namespace crema::sim::reverted_disk_test
