#include "guest_quota.hpp"

#include <algorithm>
#include <map>

#include "wording.hpp"

namespace cafe {

namespace {

bool is_on_site(const guest_network& g) { return g.guest_network >= guest_network::on_site; }

// Identifies a guest hierarchically: the leading bits identify the networks and the address, and the trailing bits the guest.
std::int32_t path_of(const auto& guest) { return guest.guest_network << guest_number::bits | guest.number; }

// Chooses the place to evict for a new order of `guest`: the oldest place of the largest holder, if that holder has more places than the
// guest would have. Networks are compared first, from the widest down to the single address, and then guests. A client therefore gains
// nothing from using many addresses of one network.
std::optional<quota_place> place_that_yields(std::vector<quota_place> places, std::int32_t guest) {
  bool is_found = false;
  const auto narrow_down = [&](int shift) {
    std::map<std::int32_t, std::size_t> counts{{guest >> shift, 0}};
    for (const auto& p : places) ++counts[path_of(p) >> shift];
    const auto [heaviest, most] = *std::ranges::max_element(counts, {}, [](const auto& count) { return count.second; });
    is_found = is_found || most > counts[guest >> shift] + 1;
    std::erase_if(places, [&, kept = is_found ? heaviest : guest >> shift](const auto& p) { return path_of(p) >> shift != kept; });
  };
  for (const auto shift : guest_network::shifts) narrow_down(shift + guest_number::bits);
  narrow_down(0);
  return is_found ? std::optional(places.front()) : std::nullopt;
}

}  // namespace

guest_number guest_number::of(std::string_view digest) {
  std::int32_t number = 0;
  for (const char c : digest) number = (number * 31 + static_cast<unsigned char>(c)) % (1 << bits);
  return {number};
}

result<outcome> decide(const guest_quota& s, const take_quota& c, const given& g) {
  const auto all_max = g.setting<std::int64_t>("guests.unpaidMax");
  const auto is_there = [&](const quota_place& p) { return p.guest_network == c.guest_network; };
  const auto room_there = g.setting<std::int64_t>("guests.unpaidPerAddressMax") - std::ranges::count_if(s.places, is_there);
  const auto room = (is_on_site(c) && all_max > 0 ? quota_places_max : all_max) - std::ssize(s.places);
  const reached_limit is_last{std::min(room, room_there) <= 1};
  if (room_there > 0 && room > 0) return record_event<quota_taken>(c, is_last);
  auto rivals = s.places;
  std::erase_if(rivals, [&](const quota_place& p) { return !is_there(p) && (room_there <= 0 || is_on_site(p)); });
  if (const auto other = all_max > 0 ? place_that_yields(std::move(rivals), path_of(c)) : std::nullopt)
    return record_event<quota_taken>(c, is_last).also<quota_yielded>(*other);  // the first event is the reply to the order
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
