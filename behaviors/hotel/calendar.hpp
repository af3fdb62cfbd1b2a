// The reserved stays of one room. It is used only while hotel.rejectOverlaps is on, and only for stays that have not ended.
//
// Commands find a calendar by the id of its room, even if no such room is registered. Pure; called by the calendar's entity, one message at
// a time.
#pragma once

#include <string>
#include <vector>

#include <crema/decider.hpp>
#include "fields.hpp"

namespace crema::hotel {

/// The maximum number of stays in one calendar that have not ended. Stays do not overlap, so this is enough for more than four years.
inline constexpr std::size_t stays_max = 1500;

struct stay : facts<start_date, end_date, booking> {};

/// The reserved stays, ordered by their day of arrival.
struct stays {
  std::vector<stay> stays{};
  static field_list fields() {
    return {field<&stays::stays>("stays").items(0, stays_max).described_as("The booked stays, ordered by arrival.")};
  }
};

/// The day on which a stay was reserved. Applying the event removes the stays that ended before this day, which keeps the list short.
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

// Records stay_reserved, or rejects the command if the stay overlaps another stay.
result<outcome> decide(const calendar&, const reserve_stay&, const given&);
// Records stay_shortened if the stay is reserved with a later end date.
result<outcome> decide(const calendar&, const shorten_stay&, const given&);
// Records stay_released if the stay is in the calendar, or has already ended.
result<outcome> decide(const calendar&, const release_stay&, const given&);

}  // namespace crema::hotel
