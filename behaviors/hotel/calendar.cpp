#include "calendar.hpp"

#include <algorithm>

namespace crema::hotel {

namespace {

bool has(const calendar& s, std::int64_t booking) {
  return std::ranges::any_of(s.stays, [&](const stay& one) { return one.booking == booking; });
}

}  // namespace

bool is_over(calendar_date end, const given& g) { return end < day_of(g.local); }

result<outcome> decide(const calendar& s, const reserve_stay& c, const given& g) {
  const reserved_on today{day_of(g.local)};
  if (has(s, c.booking)) return nothing().answering<stay_reserved>(c, today);
  std::size_t to_come = 0;
  for (const auto& taken : s.stays) {
    if (taken.end_date < today.reserved_on) continue;
    ++to_come;
    if (c.start_date < taken.end_date && taken.start_date < c.end_date)
      return rejection::conflict("Room " + std::to_string(c.room_id) + " is taken from " + std::to_string(taken.start_date.yyyymmdd) +
                                 " to " + std::to_string(taken.end_date.yyyymmdd) + "; choose other days or another room.");
  }
  if (to_come >= stays_max) return rejection::conflict("The calendar of room " + std::to_string(c.room_id) + " is full.");
  return record_event<stay_reserved>(c, today);
}

// A replayed dead letter may arrive late. It must not extend the stay again, because those nights may be booked by now.
result<outcome> decide(const calendar& s, const shorten_stay& c, const given&) {
  if (std::ranges::none_of(s.stays, [&](const stay& one) { return one.booking == c.booking && c.end_date < one.end_date; }))
    return nothing();
  return record_event<stay_shortened>(c);
}

result<outcome> decide(const calendar& s, const release_stay& c, const given& g) {
  const bool may_be_forgotten = c.end_date != calendar_date{} && is_over(c.end_date, g);  // the books still count its release
  if (!has(s, c.booking) && !may_be_forgotten) return nothing();
  return record_event<stay_released>(c);
}

void evolve(calendar& s, const stay_reserved& e) {
  s.room_id = e.room_id;
  std::erase_if(s.stays, [&](const stay& one) { return one.end_date < e.reserved_on; });
  const auto later = std::ranges::find_if(s.stays, [&](const stay& one) { return e.start_date < one.start_date; });
  s.stays.insert(later, stay{stay::of(e)});
}

void evolve(calendar& s, const stay_shortened& e) {
  s.room_id = e.room_id;
  for (auto& one : s.stays)
    if (one.booking == e.booking) one.end_date = e.end_date;
}

void evolve(calendar& s, const stay_released& e) {
  s.room_id = e.room_id;
  std::erase_if(s.stays, [&](const stay& one) { return one.booking == e.booking; });
}

std::string calendar_key(std::int64_t room_id) { return std::to_string(room_id); }

}  // namespace crema::hotel
