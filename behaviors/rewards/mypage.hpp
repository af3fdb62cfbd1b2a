// The view for customers. It has one row for each mission, with the same id. The reward, the wallet and the gift are added to that row as
// they are created.
#pragma once

#include <crema/declaration.hpp>
#include "gift.hpp"
#include "mission.hpp"
#include "reward.hpp"
#include "wallet.hpp"

namespace crema::rewards {

/// The statuses of the steps from a mission to its gift. The members of a step are null until that step has happened.
struct progress {
  std::optional<std::int64_t> gift_id{};
  mission_status mission{};
  std::optional<reward_status> reward{};
  std::optional<wallet_status> wallet{};

  static field_list fields() {
    return {field<&progress::gift_id>("giftId").described_as("The id of the gift."), field<&progress::mission>("missionStatus"),
            field<&progress::reward>("rewardStatus"), field<&progress::wallet>("walletStatus")};
  }
};

struct mypage : row<"mypage", customer_id, mission_id, reward_if_any, wallet_if_any, progress> {};

void apply(rows<mypage>&, const mission_achieved&, const event_meta&);
void apply(rows<mypage>&, const reward_allocated&, const event_meta&);
void apply(rows<mypage>&, const reward_exchanged&, const event_meta&);
void apply(rows<mypage>&, const wallet_created&, const event_meta&);
void apply(rows<mypage>&, const wallet_exchanged&, const event_meta&);
void apply(rows<mypage>&, const gift_exchanged&, const event_meta&);

}  // namespace crema::rewards
