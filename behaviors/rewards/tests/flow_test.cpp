// The whole rewards system on a node in virtual time. The final checks of the simulation are in workload.cpp.
#include <catch2/catch.hpp>
#include <cstdint>

#include <crema/testing/test_node.hpp>
#include "behaviors/rewards/gift.hpp"
#include "behaviors/rewards/mission.hpp"
#include "behaviors/rewards/mypage.hpp"
#include "behaviors/rewards/reward.hpp"
#include "behaviors/rewards/rewards.hpp"
#include "behaviors/rewards/wallet.hpp"
#include "tests/behaviors/failing_transactions.hpp"
#include "tests/sim/workloads.hpp"

namespace crema::rewards::flow_test {

using namespace crema::testing;

namespace {

const achieve_mission achievement{7, mission_status::achieved};

}  // namespace

TEST_CASE("rewards: given an exchange fails after its gift took its step, when the wallet is exchanged again, then it has one gift") {
  bool fails = true;
  test_node node(with_failing_transaction<exchange_wallet>(rewards(), [&](const given&) { return fails; }));
  const auto id = node.create(achievement);
  REQUIRE_FALSE(node.try_send(id, exchange_wallet{}).ok());
  CHECK(node.row<wallet>(id).status == wallet_status::created);
  CHECK_FALSE(node.row<mypage>(id).gift_id);
  CHECK(node.rows<gift>().empty());
  fails = false;
  node.send(id, exchange_wallet{});
  CHECK_FALSE(node.try_send(id, exchange_wallet{}).ok());
  CHECK(node.events<gift_exchanged>().size() == 1);
  CHECK(node.row<mypage>(id).gift_id == 1);
  CHECK(node.row<reward>(id).status == reward_status::exchanged);
  node.verify();
}

TEST_CASE("rewards: given the reward is stopped, when missions are achieved, then both get their reward after it starts") {
  test_node node(rewards());
  node.stop_context("reward");
  const auto missions = {node.create(achievement), node.create(achievement)};
  for (const auto id : missions) CHECK_FALSE(node.row<mission>(id).reward_id);
  node.start_context("reward");
  for (const auto id : missions) {
    CHECK(node.row<mission>(id).reward_id == static_cast<std::int64_t>(id));
    CHECK(node.row<wallet>(id).customer_id == 7);
  }
  node.verify();
}

TEST_CASE("rewards: given faults and failing transactions, then the invariants hold for any number of shards") {
  auto workload = sim::workload_of("rewards");
  workload.declare = [] { return with_failing_transaction<exchange_wallet>(rewards()); };
  auto totals = simulate(workload);
  CHECK(totals.cross_shard_commands.empty());
  CHECK(totals.recorded<wallet_exchanged>() > 20);
  CHECK(totals.failed_transactions > 20);
  CHECK(totals.recorded<gift_exchanged>() == totals.recorded<wallet_exchanged>());
}

}  // namespace crema::rewards::flow_test
