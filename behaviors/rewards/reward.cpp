#include "reward.hpp"

namespace crema::rewards {

result<outcome> decide(const reward&, const allocate_reward& c, const given& g) {
  if (g.exists) return nothing();
  return record_event<reward_allocated>(c, status{reward_status::allocated});
}

result<outcome> decide(const reward& s, const exchange_reward&, const given& g) {
  return record_once<reward_exchanged>(s, g, status{reward_status::exchanged});
}

}  // namespace crema::rewards
