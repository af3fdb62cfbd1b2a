#include "rewards.hpp"

#include <utility>

#include <crema/system_builder.hpp>
#include "gift.hpp"
#include "mission.hpp"
#include "mypage.hpp"
#include "reward.hpp"
#include "wallet.hpp"

namespace crema::rewards {

system_declaration rewards() {
  system_builder s("rewards");
  s.spring_compatible();

  s.context<mission>("mission", "mission", "missions")
      .handles<achieve_mission, reward_mission>()
      .records<mission_achieved, mission_rewarded>()
      .on_create<achieve_mission>()
      .placed_by<achieve_mission>(&achieve_mission::customer_id)
      .finder("findByCustomerId", &mission::customer_id)
      .permits_own("customer", &mission::customer_id, {"read", "create"});

  s.context<reward>("reward", "reward", "rewards")
      .handles<allocate_reward, exchange_reward>()
      .records<reward_allocated, reward_exchanged>()
      .finder("findByCustomerId", &reward::customer_id)
      .permits_own("customer", &reward::customer_id, {"read"});

  s.context<wallet>("wallet", "wallet", "wallets")
      .handles<create_wallet, exchange_wallet>()
      .records<wallet_created, wallet_exchanged>()
      .on_status<exchange_wallet>("Exchanged")
      .asks<exchange_gift>()
      .finder("findByCustomerId", &wallet::customer_id)
      .index(&wallet::status)
      .permits_own("customer", &wallet::customer_id, {"read", "Exchanged"});

  s.context<gift>("gift", "gift", "gifts").handles<exchange_gift>().records<gift_exchanged>();

  s.context("mypage");

  // Policies.
  s.whenever<mission_achieved>().tell<allocate_reward>(id_as<mission_id>);
  s.whenever<reward_allocated>().tell<create_wallet>(id_as<reward_id>).tell<reward_mission>(id_as<reward_id>);
  s.whenever<wallet_exchanged>().tell<exchange_reward>();

  // Invariants. Each is checked separately for each mission.
  s.invariant("rewards", "Each mission that was achieved has its reward.")
      .left("missions", adds<mission_achieved>)
      .right("rewards", adds<reward_allocated>);

  s.invariant("wallets", "Each reward that is not exchanged is in a wallet.")
      .left("rewards", adds<reward_allocated>, subtracts<reward_exchanged>)
      .right("wallets", adds<wallet_created>, subtracts<wallet_exchanged>);

  s.invariant("gifts", "Each wallet that was exchanged has its gift.")
      .left("exchanged", adds<wallet_exchanged>)
      .right("gifts", adds<gift_exchanged>);

  // Views.
  s.view<mypage>("mypage", "mypage", "mypages")
      .per_aggregate()
      .projects<mission_achieved, reward_allocated, reward_exchanged, wallet_created, wallet_exchanged, gift_exchanged>()
      .finder("findByMissionId", &mypage::mission_id)
      .finder("findByRewardId", &mypage::reward_id)
      .finder("findByCustomerId", &mypage::customer_id)
      .permits_own("customer", &mypage::customer_id, {"read"});

  return std::move(s).build();
}

}  // namespace crema::rewards
