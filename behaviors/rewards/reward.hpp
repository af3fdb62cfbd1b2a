// The reward of a mission. It is allocated when the mission is achieved, and is marked as exchanged when its wallet is exchanged for a
// gift.
//
// Pure; called by the reward's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::rewards {

enum class reward_status : std::uint8_t { allocated, exchanged };
constexpr auto texts(reward_status) { return one_of("RewardAllocated", "RewardExchanged"); }

using reward_facts = facts<mission_id, customer_id, status<reward_status>>;

struct reward_allocated : event<"RewardAllocated", reward_facts> {};
struct reward_exchanged : event<"RewardExchanged", reward_facts> {};

struct reward : state<"reward", reward_facts> {};

struct allocate_reward : command<"allocate_reward", mission_id, customer_id> {};
struct exchange_reward : command<"exchange_reward"> {};

// Records reward_allocated, unless the reward already exists.
result<outcome> decide(const reward&, const allocate_reward&, const given&);
// Records reward_exchanged, unless the reward is already exchanged.
result<outcome> decide(const reward&, const exchange_reward&, const given&);

}  // namespace crema::rewards
