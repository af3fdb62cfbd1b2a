#include "guest_quota.hpp"

#include <algorithm>

#include "wording.hpp"

namespace cafe {

namespace {

bool has_place(const take_quota& c, std::int64_t of_address, std::int64_t of_all, const given& g) {
  const auto all_max = g.setting<std::int64_t>("guests.unpaidMax"), address_max = g.setting<std::int64_t>("guests.unpaidPerAddressMax");
  if (c.guest_network == crema::guest_network::on_site && all_max > 0) return of_address < address_max && of_all < quota_places_max;
  const bool is_crowded = 2 * of_all >= all_max;  // a few addresses must not take the rest
  return of_all < all_max && of_address * (is_crowded ? 10 : 1) < address_max;
}

}  // namespace

result<outcome> decide(const guest_quota& s, const take_quota& c, const given& g) {
  const auto from_there = std::ranges::count(s.places, c.guest_network, &quota_place::guest_network);
  if (!has_place(c, from_there, std::ssize(s.places), g))
    return wording{c.language}.conflict({}, "Too many orders are waiting to be paid. Please order at the counter.",
                                        "결제를 기다리는 주문이 너무 많습니다. 카운터에서 주문해 주세요.");
  return record_event<quota_taken>(c, reached_limit{!has_place(c, from_there + 1, std::ssize(s.places) + 1, g)});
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
