// Cross-shard asks, messages and views, leases and replica moves, and whether the simulation detects bugs in them.
#include "tests/sim/shards.hpp"

#include <catch2/catch.hpp>

namespace crema::sim::shards_test {

namespace {

// The canaries must be found within the seeds that run without them.
constexpr std::uint64_t seeds_of_one_node = 200, seeds_of_three_nodes = 16;

// About one seed in 15 shows a lease that is too long. To find some, run crema-sim with --canary hold-lease-too-long.
std::uint64_t first_seed_of(std::size_t nodes) { return nodes == 3 ? 29 : 1; }

shard_id shards_of(std::uint64_t seed) { return static_cast<shard_id>(2 + seed % 3); }

shards_run run_seeds(std::uint64_t seeds, std::size_t nodes) {
  shards_run all;
  for (auto seed = first_seed_of(nodes); seed < first_seed_of(nodes) + seeds; ++seed) {
    run_shards({seed, shards_of(seed), nodes}, all);
    CAPTURE(seed);
    REQUIRE(all.found.all() == std::vector<std::string>{});
  }
  return all;
}

void check_moving_replicas(std::uint64_t seeds, std::size_t nodes) {
  const auto all = run_seeds(seeds, nodes);
  CHECK(std::min({all.transactions, all.kills, all.leased_reads, 2 * all.moves}) > seeds);
  CAPTURE(all.restored, all.power_cuts, all.lost_disks);
  CHECK(std::min({all.restored, all.power_cuts, all.lost_disks}) > 0);
}

bool is_found(shards_canary broken, std::size_t nodes, std::string_view violation) {
  const auto seeds = nodes == 1 ? seeds_of_one_node : seeds_of_three_nodes;
  for (auto seed = first_seed_of(nodes); seed < first_seed_of(nodes) + seeds; ++seed) {
    shards_run run;
    run_shards({seed, shards_of(seed), nodes, broken}, run);
    for (const auto& text : run.found.all())
      if (text.find(violation) != std::string::npos) return true;
  }
  return false;
}

}  // namespace

TEST_CASE(
    "shards: given nodes that are killed and links that lose, double and delay, then each transaction and message is in effect once") {
  const auto all = run_seeds(seeds_of_one_node, 1);
  CHECK(std::min({all.transactions, all.kills, all.lost, all.doubled, all.crossing, all.dropped, 4 * all.restored}) > seeds_of_one_node);
}

TEST_CASE("shards: given replicas that move among three nodes that fail in every way, then nothing is lost and no read is stale") {
  check_moving_replicas(seeds_of_three_nodes, 3);
}

TEST_CASE("shards: given replicas that move among five nodes that fail in every way, then nothing is lost and no read is stale",
          "[nightly]") {
  check_moving_replicas(40, 5);  // most seeds lose no disk
}

TEST_CASE("shards: the same seed produces the same run on several nodes") {
  const auto first = run_seeds(1, 5), again = run_seeds(1, 5);
  CHECK(std::tie(first.leased_reads, first.lost, first.moves) == std::tie(again.leased_reads, again.lost, again.moves));
}

TEST_CASE("shards: a node that forgets received messages is detected") {
  CHECK(is_found(shards_canary::forget_arrivals, GENERATE(1U, 3U), " times, which was "));
}

TEST_CASE("shards: messages that are sent before their record is durable are detected") {
  CHECK(is_found(shards_canary::send_before_durable, 1, "has gone back in time"));
  CHECK(is_found(shards_canary::send_before_durable, 3, "was answered, and is gone"));
}

TEST_CASE("shards: a backup that is inconsistent across shards is detected") {
  CHECK(is_found(shards_canary::back_up_without_cut, 1, "is half done"));
  CHECK(is_found(shards_canary::back_up_without_cut, 3, "is violated"));
}

TEST_CASE("shards: a commit decision that is lost in a failover is detected") {
  CHECK(is_found(shards_canary::lose_commit_decisions, GENERATE(1U, 3U), "is half done"));
}

TEST_CASE("shards: a participant that drops an intent on a timeout is detected") {
  CHECK(is_found(shards_canary::abort_on_timeout, 1, "is half done"));
}

TEST_CASE("shards: a reply before its commit is detected") { CHECK(is_found(shards_canary::reply_before_commit, 1, "is half done")); }

TEST_CASE("shards: an ask that a restarted participant carries out again is detected") {
  CHECK(is_found(shards_canary::accept_old_asks, 1, "is half done"));
}

TEST_CASE("shards: an effect that is projected before its cause is detected") {
  CHECK(is_found(shards_canary::project_without_causes, 1, "before its cause"));
}

TEST_CASE("shards: given a leader that holds its lease too long, then a stale read is found") {
  CHECK(is_found(shards_canary::hold_lease_too_long, 3, "answers a stale read"));
}

}  // namespace crema::sim::shards_test
