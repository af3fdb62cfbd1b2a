#include "calendar.hpp"

#include <algorithm>

namespace crema::hotel {

namespace {

bool has_booking(const calendar& s, std::int64_t booking) {
  return std::ranges::any_of(s.stays, [&](const stay& one) { return one.booking == booking; });
}

}  // namespace

bool is_over(calendar_date end, const given& g) { return end < day_of(g.local); }

result<outcome> decide(const calendar& s, const reserve_stay& c, const given& g) {
  const reserved_on today{day_of(g.local)};
  if (has_booking(s, c.booking)) return nothing().answering<stay_reserved>(c, today);
  std::size_t current_stays = 0;
  for (const auto& taken : s.stays) {
    if (taken.end_date < today.reserved_on) continue;
    ++current_stays;
    if (c.start_date < taken.end_date && taken.start_date < c.end_date)
      return rejection::conflict("Room " + std::to_string(c.room_id) + " is taken from " + std::to_string(taken.start_date.yyyymmdd) +
                                 " to " + std::to_string(taken.end_date.yyyymmdd) + "; choose other days or another room.");
  }
  if (current_stays >= stays_max) return rejection::conflict("The calendar of room " + std::to_string(c.room_id) + " is full.");
  return record_event<stay_reserved>(c, today);
}

// This command may arrive late, for example when a dead letter is replayed. It must never extend the stay again, because another guest may
// have booked those nights by now.
result<outcome> decide(const calendar& s, const shorten_stay& c, const given&) {
  if (std::ranges::none_of(s.stays, [&](const stay& one) { return one.booking == c.booking && c.end_date < one.end_date; }))
    return nothing();
  return record_event<stay_shortened>(c);
}

result<outcome> decide(const calendar& s, const release_stay& c, const given& g) {
  // A stay that has ended may already be removed from the list. Its release must still be recorded, because an invariant counts it.
  const bool may_be_pruned = c.end_date != calendar_date{} && is_over(c.end_date, g);
  if (!has_booking(s, c.booking) && !may_be_pruned) return nothing();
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
