#include "book.hpp"

#include <chrono>

#include "calendar.hpp"
#include "pay.hpp"
#include "room.hpp"

namespace crema::hotel {

namespace {

std::chrono::sys_days as_days(calendar_date d) {
  return std::chrono::year(d.yyyymmdd / 10000) / (d.yyyymmdd / 100 % 100) / (d.yyyymmdd % 100);
}

// A trusted sender may set any price. For other senders, the price is the room's price per night times the number of nights.
result<price> price_of(const place_booking& c, const room_registered& room) {
  if (c.is_trusted()) return price{c.price};
  const std::int64_t nights = (as_days(c.end_date) - as_days(c.start_date)).count();
  if (room.price > price_max / nights)
    return rejection::invalid(
        "endDate", "Field 'endDate' must be at most " + std::to_string(price_max / room.price) + " days after 'startDate' at this price.");
  return price{room.price * nights};
}

std::optional<rejection> check_guest_input(const place_booking& c, const given& g) {
  if (c.book_id) return rejection::invalid("bookId", "Field 'bookId' is assigned by the hotel; leave it out.");
  if (c.start_date < day_of(g.local)) return rejection::invalid("startDate", "Field 'startDate' must be today or later.");
  return std::nullopt;
}

}  // namespace

result<outcome> decide(const book&, const place_booking& c, const given& g) {
  if (g.exists) return rejection::already("booking", "placed");
  if (c.end_date <= c.start_date) return rejection::invalid("endDate", "Field 'endDate' must be after 'startDate'.");
  const booking id{g.id};
  const book_id client_id{c.book_id.value_or(g.id)};

  if (!g.reply<room_registered>()) {
    if (auto why = c.is_trusted() ? std::nullopt : check_guest_input(c, g)) return std::move(*why);
    return ask<check_room>(must_be_registered{!c.is_trusted()}).at(c.room_id);
  }
  const auto& room = g.require_reply<room_registered>();
  const host_id host{room.host_id || !c.is_trusted() ? room.host_id : c.host_id};
  const auto due = price_of(c, room);
  if (!due) return due.why();

  const in_calendar reserved{g.reply<stay_reserved>() != nullptr};
  if (!g.reply<payment_approved>()) {
    if (!reserved.in_calendar && g.setting<bool>("rejectOverlaps") && !is_over(c.end_date, g)) return ask<reserve_stay>(c, id);
    return ask<approve_payment>(c, client_id, host, *due);
  }
  return record_event<booked>(c, client_id, host, *due, status{book_status::booked}, reserved);
}

result<outcome> decide(const book& s, const shorten_booking& c, const given& g) {
  if (!g.exists) return rejection::no_such("booking");
  if (s.status == book_status::canceled) return rejection::conflict("This booking has been canceled.");
  if (c.end_date == s.end_date) return nothing();
  if (c.end_date <= s.start_date) return rejection::invalid("endDate", "Field 'endDate' must be after 'startDate'.");
  if (s.end_date < c.end_date)
    return rejection::invalid("endDate", "Field 'endDate' can only become earlier; book further nights separately.");
  if (!c.is_trusted() && is_over(c.end_date, g)) return rejection::invalid("endDate", "Field 'endDate' must be today or later.");
  return record_event<book_shortened>(s, end_date{c.end_date});
}

result<outcome> decide(const book& s, const cancel_booking& c, const given& g) {
  if (!g.exists) return rejection::no_such("booking");
  const bool has_begun = s.status == book_status::booked && s.start_date <= day_of(g.local);
  if (has_begun && !c.is_trusted() && !c.acts_as("host"))
    return rejection::conflict("This stay has begun, so only its host can cancel it; ask the host.");
  return record_once<book_canceled>(s, g, status{book_status::canceled});
}

}  // namespace crema::hotel
