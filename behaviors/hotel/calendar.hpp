// The reserved stays of one room. It is used only while hotel.rejectOverlaps is on, and only for stays that have not ended.
//
// Pure; called by the calendar's entity, one message at a time. Found by the room's number, which need not be a registered room's.
#pragma once

#include <string>
#include <vector>

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::hotel {

/// The limit on future stays. They do not overlap, so it covers more than four years.
inline constexpr std::size_t stays_max = 1500;

struct stay : facts<start_date, end_date, booking> {};

/// By arrival.
struct stays {
  std::vector<stay> stays{};
  static field_list fields() {
    return {field<&stays::stays>("stays").items(0, stays_max).described_as("The booked stays, ordered by arrival.")};
  }
};

/// Stays that had ended by this day are removed.
struct reserved_on {
  calendar_date reserved_on{};
  static field_list fields() { return {field<&reserved_on::reserved_on>("reservedOn").hide()}; }
};

struct stay_reserved : event<"StayReserved", room_id, booking, start_date, end_date, reserved_on> {};
struct stay_shortened : event<"StayShortened", room_id, booking, end_date> {};
struct stay_released : event<"StayReleased", room_id, booking> {};

struct calendar : state<"calendar", room_id, stays> {};

void evolve(calendar&, const stay_reserved&);
void evolve(calendar&, const stay_shortened&);
void evolve(calendar&, const stay_released&);

std::string calendar_key(std::int64_t room_id);

struct reserve_stay : command<"reserve_stay", room_id, booking, start_date, end_date> {};
struct shorten_stay : command<"shorten_stay", room_id, booking, end_date> {};
struct release_stay : command<"release_stay", room_id, booking, end_date> {};

/// Whether the day of departure has passed.
bool is_over(calendar_date end, const given& g);

result<outcome> decide(const calendar&, const reserve_stay&, const given&);  // free → stay_reserved; taken: refused
result<outcome> decide(const calendar&, const shorten_stay&, const given&);  // reserved for longer → stay_shortened
result<outcome> decide(const calendar&, const release_stay&, const given&);  // reserved, or over → stay_released

}  // namespace crema::hotel
