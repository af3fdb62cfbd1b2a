// The reward of a mission: allocated when the mission is achieved, exchanged when its wallet is.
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

result<outcome> decide(const reward&, const allocate_reward&, const given&);  // nothing → reward_allocated
result<outcome> decide(const reward&, const exchange_reward&, const given&);  // RewardAllocated → reward_exchanged

}  // namespace crema::rewards
