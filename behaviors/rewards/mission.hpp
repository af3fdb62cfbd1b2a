// The mission that a customer achieved. It depends on no other context; its reward follows asynchronously.
//
// Pure; called by the mission's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::rewards {

enum class mission_status : std::uint8_t { achieved };
constexpr auto texts(mission_status) { return one_of("Achieved"); }

using mission_facts = facts<customer_id, reward_if_any, status<mission_status>>;

struct mission_achieved : event<"MissionAchieved", mission_facts> {};
struct mission_rewarded : event<"MissionRewarded", mission_facts> {};

struct mission : state<"mission", mission_facts> {};

struct achieve_mission : command<"achieve_mission", customer_id, status<mission_status>> {};
struct reward_mission : command<"reward_mission", reward_id> {};

// Records mission_achieved for a new mission.
result<outcome> decide(const mission&, const achieve_mission&, const given&);
// Records mission_rewarded, unless the mission already has a reward.
result<outcome> decide(const mission&, const reward_mission&, const given&);

}  // namespace crema::rewards
