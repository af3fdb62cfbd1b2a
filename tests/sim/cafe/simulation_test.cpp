// Baskets from a menu under the faults of the simulation. CREMA_SEEDS chooses the seeds.
#include <catch2/catch.hpp>
#include <set>

#include "testkit/seeds.hpp"
#include "tests/sim/cafe/workload.hpp"
#include "tests/sim/campaign.hpp"

namespace cafe::simulation_test {

using namespace crema;
using namespace crema::sim;

namespace {

/// Returns the names of the events that were recorded.
std::set<std::string_view> simulate(const campaign& c, std::uint64_t seeds) {
  std::set<std::string_view> seen;
  const auto note_events = [&](const final_state& end) {
    for (const auto& r : end.journal)
      for (const auto& e : r.events) seen.insert(e.type().name);
  };
  const auto [first, last] = testing::seeds(seeds);
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    auto plan = plan_of(c, seed);
    plan.stretch = 4;
    plan.show = note_events;
    REQUIRE(run(workload_of(c, seed), plan).found.all() == std::vector<std::string>{});
  }
  return seen;
}

}  // namespace

TEST_CASE("simulated: orders, receipts, drawer and report agree on one node") {
  const auto seen = simulate({{counter_workload()}}, 20);
  for (const auto* name : {"OrderVoided", "UnpaidOrderAmended", "OrderRefunded", "DayClosed", "Reopened"}) CHECK(seen.contains(name));
}

TEST_CASE("simulated: they agree with a payment provider, in three shards") {
  const auto seen = simulate({.workloads = {paying_workload()}, .shards = 3}, 8);
  for (const auto* name : {"RefundSucceeded", "OrderVoided"}) CHECK(seen.contains(name));
}

TEST_CASE("simulated: they agree in a cluster") {
  CHECK(simulate({.workloads = {counter_workload()}, .nodes = 3}, 3).contains("ReceiptIssued"));
}

}  // namespace cafe::simulation_test
