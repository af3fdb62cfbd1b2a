// The differential simulation with handwritten workloads, which reach further than generated ones.
#include <catch2/catch.hpp>

#include "testkit/seeds.hpp"
#include "testkit/sim/layout_comparison.hpp"
#include "tests/sim/cafe/workload.hpp"
#include "tests/sim/campaign.hpp"

namespace crema::sim::layouts_test {

TEST_CASE("compared: the five systems and the café give the same answers in one process and as microservices") {
  auto all = all_workloads();
  all.push_back(cafe::counter_workload());
  all.push_back(cafe::paying_workload());
  const auto [first, last] = testing::seeds(3);
  for (const auto& s : all)
    for (auto seed = first; seed <= last; ++seed) {
      const auto compared = compare_layouts(s, seed);
      CAPTURE(s.system, seed, compared.steps);
      CHECK(compared.found.all() == std::vector<std::string>{});
    }
}

}  // namespace crema::sim::layouts_test
