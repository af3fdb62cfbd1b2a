#include "hotel.hpp"

#include <string>
#include <utility>

#include <crema/system_builder.hpp>
#include "alarm.hpp"
#include "book.hpp"
#include "calendar.hpp"
#include "mypage.hpp"
#include "pay.hpp"
#include "room.hpp"

namespace crema::hotel {

namespace {

// Returns a function that builds a send_alarm command from an event. The recipient is, for example, "guest 10", or "guest" if the id is not
// known. It also works for the events of a payment, because a payment has the same id as its booking.
template <class Member>
auto alarm_for(std::string role, Member recipient_id, booking_step step) {
  return [=](const auto& e, const event_meta& m) {
    const auto& id = e.*recipient_id;
    return compose<send_alarm>(e, booking{m.id}, message_to{id ? role + " " + std::to_string(*id) : role}, told_step{step});
  };
}

auto alarm_for_guest(booking_step step) { return alarm_for("guest", &guest_id::guest_id, step); }
auto alarm_for_host(booking_step step) { return alarm_for("host", &host_id::host_id, step); }

}  // namespace

system_declaration hotel() {
  system_builder s("hotel");
  s.spring_compatible();
  s.setting({"requireRoom", false,
             "Allows bookings only for registered rooms. This always applies to guest tokens. Removed rooms can never be booked."});
  s.setting(
      {"rejectOverlaps", true,
       "Rejects a stay that overlaps another in the same room, unless it is in the past. Stays booked while this is false are ignored."});
  s.setting({"alarm.prefix", std::string("Hello"), "Prefix of each notification to guests and hosts.", 1, 100});

  s.context<room>("room", "room", "rooms")
      .handles<register_room, remove_room, check_room>()
      .records<room_registered, room_removed>()
      .on_create<register_room>()
      .on_remove<remove_room>()
      .finder_up_to("findByPriceLessThanEqual", &room::price, &room::status, "Registered")
      .finder("findByHostId", &room::host_id)
      .index(&room::price)
      .permits("guest", {"read"})
      .permits_own("host", &room::host_id, {"read", "create", "remove"});

  s.context<book>("book", "book", "books")
      .handles<place_booking, shorten_booking, cancel_booking>()
      .records<booked, book_shortened, book_canceled>()
      .on_create<place_booking>()
      .colocated_with<place_booking>(&place_booking::room_id)
      .asks<check_room, reserve_stay, approve_payment>()
      .on_patch<shorten_booking>()
      .on_remove<cancel_booking>()
      .finder("findByRoomId", &book::room_id)
      .index(&book::start_date)
      .permits_own("guest", &book::guest_id, {"read", "create", "change", "remove"})
      .permits_own("host", &book::host_id, {"read", "change", "remove"});

  s.context<payment>("pay", "payment", "payments")
      .version(2)
      .handles<approve_payment, cancel_payment>()
      .records<payment_approved, payment_canceled>()
      .finder("findByBookId", &payment::book_id)
      .permits_own("guest", &payment::guest_id, {"read"})
      .permits_own("host", &payment::host_id, {"read"});

  s.context("mypage");

  s.context<alarm>("alarm", "alarm", "alarms")
      .handles<send_alarm>()
      .records<notified>()
      .keyed_by<send_alarm>([](const auto& c) { return alarm_key(c); })
      .placed_by<send_alarm>(&message_to::to);

  s.context<calendar>("calendar", "calendar", "calendars")
      .handles<reserve_stay, shorten_stay, release_stay>()
      .records<stay_reserved, stay_shortened, stay_released>()
      .overlaps<reserve_stay, shorten_stay, release_stay>()
      .keyed_by<reserve_stay, shorten_stay, release_stay>([](const auto& c) { return calendar_key(c.room_id); })
      .colocated_with<reserve_stay, shorten_stay, release_stay>(&room_id::room_id)
      .finder("findByRoomId", &calendar::room_id)
      .permits("guest", {"read"})
      .permits("host", {"read"});

  // Policies.
  s.whenever<book_shortened>().when(&book_shortened::in_calendar).tell<shorten_stay>(id_as<booking>);
  s.whenever<book_canceled>().tell<cancel_payment>();
  s.whenever<book_canceled>().when(&book_canceled::in_calendar).tell<release_stay>(id_as<booking>);

  s.whenever<booked>().tell<send_alarm>(alarm_for_guest(booking_step::booked)).tell<send_alarm>(alarm_for_host(booking_step::booked));
  s.whenever<payment_approved>().tell<send_alarm>(alarm_for_guest(booking_step::paid)).tell<send_alarm>(alarm_for_host(booking_step::paid));
  s.whenever<book_canceled>().tell<send_alarm>(alarm_for_guest(booking_step::canceled));
  s.whenever<payment_canceled>().tell<send_alarm>(alarm_for_guest(booking_step::refunded));

  // Invariants. Each is checked separately for each booking.
  s.invariant("payments", "Each valid booking has a payment.")
      .left("bookings", adds<booked>, subtracts<book_canceled>)
      .right("payments", adds<payment_approved>, subtracts<payment_canceled>);

  s.invariant("prices", "The amount paid equals the price of the booking.")
      .sums(&price::price)
      .left("booked", adds<booked>, subtracts<book_canceled>)
      .right("paid", adds<payment_approved>, subtracts<payment_canceled>);

  s.invariant("stays", "Each booking that was checked against the calendar is in the calendar.")
      .left("bookings", adds<booked>(&in_calendar::in_calendar), subtracts<book_canceled>(&in_calendar::in_calendar))
      .right("stays", matched_by(&booking::booking), adds<stay_reserved>, subtracts<stay_released>);

  // Notifications.
  s.whenever<notified>().notify("alarm", [](const notified& e) {
    return notification{e.to, e.text, "booking", e.booking, std::string(literal_of(e.told_step)), "en"};
  });

  // Views.
  s.view<mypage>("mypage", "mypage", "mypages")
      .per_aggregate()
      .projects<booked, book_shortened, book_canceled, payment_approved, payment_canceled>()
      .finder("findByGuestId", &mypage::guest_id)
      .finder("findByHostId", &mypage::host_id)
      .permits_own("guest", &mypage::guest_id, {"read"})
      .permits_own("host", &mypage::host_id, {"read"});

  s.view<sent_notification>("alarm", "notification", "notifications")
      .append_only()
      .projects<notified>()
      .finder("findByBookId", &sent_notification::book_id)
      .finder("findByTo", &sent_notification::to);

  return std::move(s).build();
}

}  // namespace crema::hotel
