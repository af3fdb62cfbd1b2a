// Limits the unpaid orders of all guests. There is one quota aggregate. Each guest's order takes a place in the quota until the order is
// paid or has ended. Pure.
#pragma once

#include <crema/decider.hpp>
#include <crema/guests.hpp>
#include "fields.hpp"

namespace cafe {

inline constexpr std::int64_t quota_places_max = 2000;

/// Set if this order took the last place that was available to its network address. The owner's pages show a warning while the order is
/// unpaid.
struct reached_limit {
  bool reached_limit = false;
  static field_list fields() { return {field<&reached_limit::reached_limit>("reachedLimit")}; }
};

/// A short hash of a guest's key, which distinguishes the guests at one network address. Many keys have the same hash, so it identifies no
/// person.
struct guest_number {
  static constexpr int bits = 12;
  static guest_number of(std::string_view digest);

  std::int32_t number = 0;
  static field_list fields() { return {field<&guest_number::number>("guestNumber").hide()}; }
};

using quota_place = facts<order_id, guest_network, reached_limit, guest_number>;

struct quota_places {
  std::vector<quota_place> places{};
  static field_list fields() { return {field<&quota_places::places>("unpaid").items(0, quota_places_max)}; }
};

struct quota_taken : event<"GuestQuotaTaken", quota_place> {};
struct quota_released : event<"GuestQuotaReleased", order_id> {};
/// The quota was full, and this order has lost its place to a guest who has fewer places, or whose network has fewer places.
struct quota_yielded : event<"GuestQuotaYielded", order_id> {};

struct guest_quota : state<"guestQuota", quota_places> {};

void evolve(guest_quota&, const quota_taken&);
void evolve(guest_quota&, const quota_released&);
void evolve(guest_quota&, const quota_yielded&);
inline bool archived(const guest_quota& s) { return s.places.empty(); }

struct take_quota : command<"take_quota", order_id, guest_network, language, guest_number> {};
struct release_quota : command<"release_quota", order_id> {};
/// Releases the place after a minute. Otherwise a guest could bypass the limit by ordering and canceling repeatedly.
struct release_quota_later : command<"release_quota_later", order_id> {};

result<outcome> decide(const guest_quota&, const take_quota&, const given&);           // → quota_taken, and perhaps quota_yielded
result<outcome> decide(const guest_quota&, const release_quota&, const given&);        // → quota_released
result<outcome> decide(const guest_quota&, const release_quota_later&, const given&);  // sets a timer

}  // namespace cafe
