#include "guest_quota.hpp"

#include <algorithm>

#include "wording.hpp"

namespace cafe {

result<outcome> decide(const guest_quota& s, const take_quota& c, const given& g) {
  const auto from_there = std::ranges::count(s.places, c.guest_network, &quota_place::guest_network);
  if (from_there >= g.setting<std::int64_t>("guests.unpaidPerAddressMax") ||
      std::ssize(s.places) >= g.setting<std::int64_t>("guests.unpaidMax"))
    return wording{c.language}.conflict({}, "Too many orders are waiting to be paid. Please order at the counter.",
                                        "결제를 기다리는 주문이 너무 많습니다. 카운터에서 주문해 주세요.");
  return record_event<quota_taken>(c);
}

result<outcome> decide(const guest_quota& s, const release_quota& c, const given&) {
  return std::ranges::count(s.places, c.order_id, &quota_place::order_id) > 0 ? record_event<quota_released>(c) : nothing();
}

result<outcome> decide(const guest_quota&, const release_quota_later& c, const given&) {
  return nothing().then_after(std::chrono::minutes(1), compose<release_quota>(c));
}

void evolve(guest_quota& s, const quota_taken& e) { s.places.push_back(e); }

// Removes only one entry: the next order may reuse a failed order's number, and take its slot before the undo arrives.
void evolve(guest_quota& s, const quota_released& e) {
  if (const auto at = std::ranges::find(s.places, e.order_id, &quota_place::order_id); at != s.places.end()) s.places.erase(at);
}

}  // namespace cafe
