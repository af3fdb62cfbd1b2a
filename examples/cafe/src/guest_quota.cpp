#include "guest_quota.hpp"

#include <algorithm>
#include <map>

#include "wording.hpp"

namespace cafe {

namespace {

// The oldest place of the network that has the most, if that has more than the guest's would have. Networks are compared from the widest
// to the single address, so many addresses of one network count as one.
std::optional<quota_place> place_that_yields(std::vector<quota_place> places, std::int32_t guest) {
  std::erase_if(places, [](const auto& p) { return p.guest_network == crema::guest_network::on_site; });
  bool is_found = false;
  for (const auto shift : crema::guest_network::shifts) {
    std::map<std::int32_t, std::size_t> counts{{guest >> shift, 0}};
    for (const auto& p : places) ++counts[p.guest_network >> shift];
    const auto [heaviest, most] = *std::ranges::max_element(counts, {}, [](const auto& count) { return count.second; });
    is_found = is_found || most > counts[guest >> shift] + 1;
    std::erase_if(places, [&, kept = is_found ? heaviest : guest >> shift](const auto& p) { return p.guest_network >> shift != kept; });
  }
  return is_found ? std::optional(places.front()) : std::nullopt;
}

}  // namespace

result<outcome> decide(const guest_quota& s, const take_quota& c, const given& g) {
  const auto all_max = g.setting<std::int64_t>("guests.unpaidMax");
  const auto room_there =
      g.setting<std::int64_t>("guests.unpaidPerAddressMax") - std::ranges::count(s.places, c.guest_network, &quota_place::guest_network);
  const auto room = (c.guest_network == crema::guest_network::on_site && all_max > 0 ? quota_places_max : all_max) - std::ssize(s.places);
  const reached_limit is_last{std::min(room, room_there) <= 1};
  if (room_there > 0 && room > 0) return record_event<quota_taken>(c, is_last);
  if (const auto other = room_there > 0 && all_max > 0 ? place_that_yields(s.places, c.guest_network) : std::nullopt)
    return record_event<quota_taken>(c, is_last).also<quota_yielded>(*other);  // the first is the reply
  return wording{c.language}.conflict({}, "Too many orders are waiting to be paid. Please order at the counter.",
                                      "결제를 기다리는 주문이 너무 많습니다. 카운터에서 주문해 주세요.");
}

result<outcome> decide(const guest_quota& s, const release_quota& c, const given&) {
  return std::ranges::count(s.places, c.order_id, &quota_place::order_id) > 0 ? record_event<quota_released>(c) : nothing();
}

result<outcome> decide(const guest_quota&, const release_quota_later& c, const given&) {
  return nothing().then_after(std::chrono::minutes(1), compose<release_quota>(c));
}

void evolve(guest_quota& s, const quota_taken& e) { s.places.push_back(e); }

void evolve(guest_quota& s, const quota_yielded& e) { evolve(s, compose<quota_released>(e)); }

void evolve(guest_quota& s, const quota_released& e) {
  std::erase_if(s.places, [&](const quota_place& p) { return p.order_id == e.order_id; });
}

}  // namespace cafe
