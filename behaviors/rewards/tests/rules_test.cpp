// The rules of the rewards, one aggregate at a time, and their policies.
#include "behaviors/rewards/rewards.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include <crema/testing/given_when_then.hpp>
#include "behaviors/rewards/gift.hpp"
#include "behaviors/rewards/mission.hpp"
#include "behaviors/rewards/mypage.hpp"
#include "behaviors/rewards/reward.hpp"
#include "behaviors/rewards/wallet.hpp"
#include "core/encoding/json.hpp"
#include "tests/behaviors/records.hpp"

namespace crema::rewards::rules_test {

using namespace crema::testing;

namespace {

using missions = aggregate_fixture<mission>;
using all_rewards = aggregate_fixture<reward>;
using wallets = aggregate_fixture<wallet>;
using gifts = aggregate_fixture<gift>;

const mission_achieved was_achieved{{7, std::nullopt, mission_status::achieved}};
const mission_rewarded was_rewarded{{7, 11, mission_status::achieved}};
const reward_allocated was_allocated{{11, 7, reward_status::allocated}};
const reward_exchanged was_claimed{{11, 7, reward_status::exchanged}};
const wallet_created was_created{{11, 7, wallet_status::created}};
const wallet_exchanged was_emptied{{11, 7, wallet_status::exchanged}};
const gift_exchanged was_handed_out{{11, gift_status::exchanged}};

}  // namespace

TEST_CASE("rewards mission: given nothing, when achieved, then it is Achieved by its customer, without a reward yet") {
  const auto e = only<mission_achieved>(missions{}.when(achieve_mission{7, mission_status::achieved}));
  CHECK(same(e, was_achieved));
  const auto after = missions::of(e);
  CHECK(after.exists());
  CHECK(same_facts(after.state, was_achieved));
}

TEST_CASE("rewards mission: given a mission, when achieved again, then it is rejected") {
  missions::of(was_achieved).when(achieve_mission{7, mission_status::achieved}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("rewards mission: given a mission, when its reward is allocated, then it knows the reward's id and keeps its customer") {
  const auto e = only<mission_rewarded>(missions::of(was_achieved).when(reward_mission{11}));
  CHECK(same(e, was_rewarded));
  CHECK(same_facts(missions::of(was_achieved, e).state, was_rewarded));
}

TEST_CASE("rewards mission: given a reward, when rewarded once more, then nothing changes") {
  missions::of(was_achieved, was_rewarded).when(reward_mission{11}).then_nothing();
  missions::of(was_achieved, was_rewarded).when(reward_mission{12}).then_nothing();
}

TEST_CASE("rewards mission: given nothing, when rewarded, then nothing changes") { missions{}.when(reward_mission{11}).then_nothing(); }

TEST_CASE("rewards reward: given nothing, when allocated, then it is RewardAllocated") {
  const auto e = only<reward_allocated>(all_rewards{}.when(allocate_reward{11, 7}));
  CHECK(same(e, was_allocated));
  CHECK(same_facts(all_rewards::of(e).state, was_allocated));
}

TEST_CASE("rewards reward: given a reward in either state, when allocated again, then nothing changes") {
  all_rewards::of(was_allocated).when(allocate_reward{11, 7}).then_nothing();
  all_rewards::of(was_allocated, was_claimed).when(allocate_reward{11, 7}).then_nothing();
}

TEST_CASE("rewards reward: given RewardAllocated, when its wallet is exchanged, then it is RewardExchanged") {
  const auto e = only<reward_exchanged>(all_rewards::of(was_allocated).when(exchange_reward{}));
  CHECK(same(e, was_claimed));
  CHECK(same_facts(all_rewards::of(was_allocated, e).state, was_claimed));
}

TEST_CASE("rewards reward: given RewardExchanged or nothing, when exchanged, then nothing changes") {
  all_rewards::of(was_allocated, was_claimed).when(exchange_reward{}).then_nothing();
  all_rewards{}.when(exchange_reward{}).then_nothing();
}

TEST_CASE("rewards wallet: given nothing, when created, then it is Created") {
  const auto e = only<wallet_created>(wallets{}.when(create_wallet{11, 7}));
  CHECK(same(e, was_created));
  CHECK(same_facts(wallets::of(e).state, was_created));
}

TEST_CASE("rewards wallet: given a wallet in either state, when created again, then nothing changes") {
  wallets::of(was_created).when(create_wallet{11, 7}).then_nothing();
  wallets::of(was_created, was_emptied).when(create_wallet{11, 7}).then_nothing();
}

TEST_CASE("rewards wallet: given Created, when exchanged, then it asks for its own gift, and records nothing yet") {
  const auto r = wallets::of(was_created).when(exchange_wallet{});
  const auto a = only_ask(r);
  CHECK(as<exchange_gift>(a.command).wallet_id == 11);
  CHECK_FALSE(a.to.has_value());
  CHECK(r->if_rejected.empty());
}

TEST_CASE("rewards wallet: given Created and the gift is handed out, when exchanged, then it is Exchanged") {
  const auto e = only<wallet_exchanged>(wallets::of(was_created).with(was_handed_out).when(exchange_wallet{}));
  CHECK(same(e, was_emptied));
  CHECK(same_facts(wallets::of(was_created, e).state, was_emptied));
}

TEST_CASE("rewards wallet: given Exchanged, when exchanged again, then it is rejected and no gift is asked for") {
  wallets::of(was_created, was_emptied).when(exchange_wallet{}).then_rejected(rejection_kind::conflict);
  wallets::of(was_created, was_emptied).with(was_handed_out).when(exchange_wallet{}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("rewards wallet: given nothing, when exchanged, then there is no such wallet") {
  wallets{}.when(exchange_wallet{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE("rewards gift: given nothing, when exchanged, then it is handed out for its wallet") {
  const auto e = only<gift_exchanged>(gifts{}.when(exchange_gift{11}));
  CHECK(same(e, was_handed_out));
  const auto after = gifts::of(e);
  CHECK(after.exists());
  CHECK(after.state.wallet_id == 11);
  CHECK(after.state.status == gift_status::exchanged);
}

TEST_CASE("rewards gift: given a gift, when exchanged again, then there is no second one and the first is returned") {
  CHECK(same(only_answer<gift_exchanged>(gifts::of(was_handed_out).when(exchange_gift{11})), was_handed_out));
}

TEST_CASE("rewards: an achieved mission allocates the reward of its own id") {
  const auto all = policy_commands(rewards::rewards(), was_achieved);
  REQUIRE(all.size() == 1);
  CHECK(same(as<allocate_reward>(all[0].command), allocate_reward{11, 7}));
  CHECK_FALSE(all[0].to.has_value());
}

TEST_CASE("rewards: an allocated reward creates its wallet and tells its mission") {
  const auto all = policy_commands(rewards::rewards(), was_allocated);
  REQUIRE(all.size() == 2);
  CHECK(same(as<create_wallet>(all[0].command), create_wallet{11, 7}));
  CHECK(same(as<reward_mission>(all[1].command), reward_mission{11}));
  for (const auto& t : all) CHECK_FALSE(t.to.has_value());
}

TEST_CASE("rewards: an exchanged wallet exchanges its reward, and the remaining events send no commands") {
  const auto system = rewards::rewards();
  CHECK(policy_command_names(system, was_emptied) == std::vector<std::string>{"exchange_reward"});
  CHECK(policy_command_names(system, was_rewarded).empty());
  CHECK(policy_command_names(system, was_claimed).empty());
  CHECK(policy_command_names(system, was_created).empty());
  CHECK(policy_command_names(system, was_handed_out).empty());
  CHECK(system.notifications.empty());
  CHECK(system.settings.empty());
}

TEST_CASE("rewards: no aggregate is ever archived") {
  const auto system = rewards::rewards();
  for (const auto& c : system.contexts) CHECK_FALSE(static_cast<bool>(c.archived));
}

TEST_CASE("rewards mypage: a mission's row gathers its reward, wallet and gift as they come") {
  projection<mypage> page(rewards::rewards(), "mypage");
  page.apply(was_achieved);
  CHECK(same(page.row(), mypage{7, 11, {}, {}, {.mission = mission_status::achieved}}));
  page.apply(was_allocated);
  CHECK(same(page.row(), mypage{7, 11, 11, {}, {.mission = mission_status::achieved, .reward = reward_status::allocated}}));
  page.apply(was_created);
  CHECK(same(
      page.row(),
      mypage{7, 11, 11, 11, {.mission = mission_status::achieved, .reward = reward_status::allocated, .wallet = wallet_status::created}}));
  page.apply(was_handed_out).apply(was_emptied);
  CHECK(same(page.row(), mypage{7, 11, 11, 11, 11, mission_status::achieved, reward_status::allocated, wallet_status::exchanged}));
  page.apply(was_claimed);
  CHECK(same(page.row(), mypage{7, 11, 11, 11, 11, mission_status::achieved, reward_status::exchanged, wallet_status::exchanged}));
  CHECK(page.size() == 1);
}

TEST_CASE("rewards mypage: each mission has its own row, and an event without a mission creates none") {
  projection<mypage> page(rewards::rewards(), "mypage");
  page.apply(was_achieved, 1).apply(was_achieved, 2).apply(was_allocated, 2);
  CHECK_FALSE(page.row(1).reward_id.has_value());
  CHECK(page.row(2).reward_id == 2);
  page.apply(was_allocated, 3).apply(was_claimed, 3).apply(was_created, 3).apply(was_emptied, 3).apply(was_handed_out, 3);
  CHECK(page.size() == 2);
}

TEST_CASE("rewards: a mission's response has its reward's id, or null until there is one") {
  CHECK(answered(missions::of(was_achieved).state) == R"("customerId":7,"rewardId":null,"status":"Achieved")");
}

TEST_CASE("rewards: a mission is sent with its customer, the status may be left out") {
  const auto& type = type_of<achieve_mission>();
  CHECK(read_record(type, nlohmann::json{{"customerId", 7}, {"status", "Achieved"}}).ok());
  const auto r = read_record(type, nlohmann::json{{"customerId", 7}});
  REQUIRE(r.ok());
  CHECK(same(as<achieve_mission>(*r), achieve_mission{7, mission_status::achieved}));
  CHECK(invalid(read_record(type, nlohmann::json{{"status", "Achieved"}}), "customerId"));
  CHECK(invalid(read_record(type, nlohmann::json{{"customerId", 0}}), "customerId"));
  CHECK(invalid(read_record(type, nlohmann::json{{"customerId", 7}, {"status", "Failed"}}), "status"));
}

}  // namespace crema::rewards::rules_test
