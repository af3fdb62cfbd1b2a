// A booking: a guest's stay in a room. It is recorded only if its payment is approved. A canceled booking can still be read.
//
// Pure; called by the booking's entity, one message at a time.
#pragma once

#include <crema/decider.hpp>
#include <crema/sender.hpp>
#include "fields.hpp"

namespace crema::hotel {

enum class book_status : std::uint8_t { booked, canceled };
constexpr auto texts(book_status) { return one_of("Booked", "BookCanceled"); }

/// Whether the stay was reserved in the room's calendar.
struct in_calendar {
  bool in_calendar = false;
  static field_list fields() { return {field<&in_calendar::in_calendar>("inCalendar").hide()}; }
};

using book_facts = facts<book_id, room_id, price, host_id, guest_id, start_date, end_date, status<book_status>, in_calendar>;

struct booked : event<"Booked", book_facts> {};
struct book_shortened : event<"BookShortened", book_facts> {};
struct book_canceled : event<"BookCanceled", book_facts> {};

struct book : state<"book", book_facts> {};

struct place_booking : command<"place_booking", book_id_if_any, room_id, price, host_id, guest_id, start_date, end_date, sender> {};
/// The guest leaves early. The remaining nights become free, and are not refunded.
struct shorten_booking : command<"shorten_booking", end_date, sender> {};
struct cancel_booking : command<"cancel_booking", sender> {};

// Asks the room, the calendar (if overlaps are checked) and the payment, one after another, and then records booked.
result<outcome> decide(const book&, const place_booking&, const given&);
// Records book_shortened if the new end date is earlier, and the booking is not canceled.
result<outcome> decide(const book&, const shorten_booking&, const given&);
// Records book_canceled, unless the booking is already canceled. A guest cannot cancel a stay that has begun.
result<outcome> decide(const book&, const cancel_booking&, const given&);

}  // namespace crema::hotel
