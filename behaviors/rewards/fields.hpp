// The rewards system's fields. Each is defined once, and composed into records.
//
// All aggregates that result from a mission have the same id as the mission: reward 11, wallet 11 and gift 11 belong to mission 11.
#pragma once

#include <cstdint>
#include <optional>

#include <crema/record.hpp>

namespace crema::rewards {

struct customer_id {
  std::int64_t customer_id = 0;
  static field_list fields() {
    return {field<&customer_id::customer_id>("customerId")
                .identifies_person()
                .mandatory()
                .at_least(1)
                .described_as("The customer who achieved the mission.")
                .with_example("11")};
  }
};

struct mission_id {
  std::int64_t mission_id = 0;
  static field_list fields() {
    return {field<&mission_id::mission_id>("missionId").mandatory().at_least(1).described_as("The id of the mission.").with_example("1")};
  }
};

template <class Id>
struct reward_id_as {
  Id reward_id{};
  static field_list fields() {
    return {field<&reward_id_as::reward_id>("rewardId").at_least(1).described_as("The id of the reward.").with_example("1")};
  }
};
using reward_id = reward_id_as<std::int64_t>;
using reward_if_any = reward_id_as<std::optional<std::int64_t>>;  ///< null until the reward is allocated

template <class Id>
struct wallet_id_as {
  Id wallet_id{};
  static field_list fields() {
    return {field<&wallet_id_as::wallet_id>("walletId").at_least(1).described_as("The id of the wallet.").with_example("1")};
  }
};
using wallet_id = wallet_id_as<std::int64_t>;
using wallet_if_any = wallet_id_as<std::optional<std::int64_t>>;

}  // namespace crema::rewards
