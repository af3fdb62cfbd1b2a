// The rows of "Availability during failures" in docs/explanation/clusters.md, in virtual time.
#include "tests/sim/liveness.hpp"

#include <catch2/catch.hpp>

namespace crema::sim::liveness_test {

namespace {

/// Runs this seed, and the next seed that has the same fault in another cluster.
void check_trouble(std::uint64_t first_seed, const std::string& workload) {
  for (const auto seed : {first_seed, first_seed + liveness_troubles}) {
    const auto run = run_liveness(seed);
    CAPTURE(seed);
    CHECK_THAT(run.workload, Catch::Contains(workload));
    CHECK(run.found.all() == std::vector<std::string>{});
    CHECK(run.granted > 0);
  }
}

}  // namespace

TEST_CASE("liveness: one link is cut") { check_trouble(1, "is cut"); }
TEST_CASE("liveness: one link is cut, and the relay has no replica") { check_trouble(64, "empty disk"); }
TEST_CASE("liveness: answers are late") { check_trouble(2, "late"); }
TEST_CASE("liveness: a leader is killed") { check_trouble(3, "is killed"); }
TEST_CASE("liveness: a shard has no majority") { check_trouble(4, "it starts again"); }
TEST_CASE("liveness: a node is deaf") { check_trouble(5, "is cut"); }
TEST_CASE("liveness: leads are handed over") { check_trouble(6, "handed over"); }
TEST_CASE("liveness: a node restarts") { check_trouble(7, "is stopped"); }
TEST_CASE("liveness: nodes are drained") { check_trouble(8, "is drained"); }
TEST_CASE("liveness: a backup is taken") { check_trouble(9, "backup"); }
TEST_CASE("liveness: a node is paused") { check_trouble(10, "is paused"); }
TEST_CASE("liveness: many connections are cut") { check_trouble(21, "is cut"); }
TEST_CASE("liveness: a disk hangs") { check_trouble(11, "hung-disk"); }
TEST_CASE("liveness: a disk is slow") { check_trouble(12, "350"); }
TEST_CASE("liveness: a sync outlasts an election") { check_trouble(13, "1500"); }
TEST_CASE("liveness: one replica is damaged while a node is replaced, and then all are") { check_trouble(14, "the same damaged order"); }
TEST_CASE("liveness: a clock is wrong") { check_trouble(36, "30 days"); }
TEST_CASE("liveness: a certificate expires") { check_trouble(16, "expired-certificate"); }
TEST_CASE("liveness: a second node has the same name") { check_trouble(17, "a second"); }
TEST_CASE("liveness: no node is healthy") { check_trouble(18, "no node is healthy"); }
TEST_CASE("liveness: the operator chooses a leader") { check_trouble(19, "is chosen"); }
TEST_CASE("liveness: leadership is balanced while a node is down") { check_trouble(20, "9 shards"); }

}  // namespace crema::sim::liveness_test
