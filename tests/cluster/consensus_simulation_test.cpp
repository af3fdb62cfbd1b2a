// Replicas agree despite failures of connections, disks and processes.
#include <catch2/catch.hpp>

#include "app/testkit/seeds.hpp"
#include "tests/cluster/simulated_shard.hpp"

namespace crema::consensus_simulation_test {

using crema::testing::run_shard;
using crema::testing::shard_canary;

TEST_CASE("consensus: given 3 or 5 replicas under any seed, then nothing acknowledged is lost or moved, and no term has two leaders") {
  const auto [first, last] = crema::testing::seeds(1000);
  crema::testing::shard_run all;
  for (auto seed = first; seed <= last; ++seed) {
    CAPTURE(seed);
    const auto run = run_shard(seed, seed % 2 == 0 ? 3 : 5);
    REQUIRE(run.fault == "");
    all.acknowledged += run.acknowledged;
    all.reads += run.reads;
    all.elections += run.elections;
    all.installed += run.installed;
    all.fetched += run.fetched;
    all.replaced += run.replaced;
  }
  if (first == last) return;
  const auto runs = last - first + 1;
  INFO("acknowledged " << all.acknowledged << ", reads " << all.reads << ", elections " << all.elections << ", installed " << all.installed
                       << ", fetched " << all.fetched << ", replaced " << all.replaced);
  CHECK(all.acknowledged > 50 * runs);
  CHECK(all.reads > 10 * runs);
  CHECK(all.elections > 3 * runs);
  CHECK(all.installed > runs / 2);
  CHECK(all.fetched > runs);
  CHECK(all.replaced > runs / 4);
}

TEST_CASE("consensus: the same seed produces the same run") {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    CHECK(run_shard(seed, 3).trace == run_shard(seed, 3).trace);
  }
}

TEST_CASE("consensus: given a replica that breaks a rule on purpose, then the simulation finds it") {
  for (const auto broken : {shard_canary::acknowledge_before_sync, shard_canary::vote_after_amnesia}) {
    CAPTURE(static_cast<int>(broken));
    std::uint64_t found = 0;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) found += run_shard(seed, 3, broken).fault.empty() ? 0 : 1;
    CHECK(found > 10);
  }
}

}  // namespace crema::consensus_simulation_test
