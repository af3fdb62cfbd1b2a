#include "mission.hpp"

namespace crema::rewards {

result<outcome> decide(const mission&, const achieve_mission& c, const given& g) {
  if (g.exists) return rejection::already("mission", "achieved");
  return record_event<mission_achieved>(c, reward_if_any{});
}

result<outcome> decide(const mission& s, const reward_mission& c, const given& g) {
  if (!g.exists || s.reward_id) return nothing();
  return record_event<mission_rewarded>(s, reward_if_any{c.reward_id});
}

}  // namespace crema::rewards
