// The hotel's rules, one aggregate at a time, and its policies.
#include "behaviors/hotel/hotel.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <crema/testing/given_when_then.hpp>
#include "behaviors/hotel/alarm.hpp"
#include "behaviors/hotel/book.hpp"
#include "behaviors/hotel/calendar.hpp"
#include "behaviors/hotel/mypage.hpp"
#include "behaviors/hotel/pay.hpp"
#include "behaviors/hotel/room.hpp"
#include "core/encoding/json.hpp"
#include "tests/behaviors/records.hpp"

namespace crema::hotel::rules_test {

using namespace crema::testing;

namespace {

using rooms = aggregate_fixture<room>;
using books = aggregate_fixture<book>;
using payments = aggregate_fixture<payment>;
using alarms = aggregate_fixture<hotel::alarm>;
using calendars = aggregate_fixture<hotel::calendar>;

// "20210505-20210508#11 …": arrival, departure and booking of each stay.
std::string listed(const hotel::calendar& c) {
  std::string text;
  for (const auto& s : c.stays)
    text += (text.empty() ? "" : " ") + std::to_string(s.start_date.yyyymmdd) + "-" + std::to_string(s.end_date.yyyymmdd) + "#" +
            std::to_string(s.booking);
  return text;
}

constexpr calendar_date may_4{20210504}, may_5{20210505}, may_6{20210506}, may_8{20210508}, may_9{20210509};

const room_registered was_registered{{1500, 20, "Sea view", room_status::registered}};
const room_removed was_removed{{1500, 20, "Sea view", room_status::removed}};

const place_booking three_nights{std::nullopt, 1, 1000, 20, 10, may_5, may_8};
const booked was_booked{{11, 1, 1000, 20, 10, may_5, may_8, book_status::booked, false}};
const booked was_booked_by_calendar{{11, 1, 1000, 20, 10, may_5, may_8, book_status::booked, true}};
const book_canceled was_canceled{{11, 1, 1000, 20, 10, may_5, may_8, book_status::canceled, false}};
const book_canceled was_canceled_by_calendar{{11, 1, 1000, 20, 10, may_5, may_8, book_status::canceled, true}};

const approve_payment to_pay{11, 1, 10, 20, 1000, may_5, may_8};
const payment_approved was_paid{{11, 1, 10, 20, 1000, may_5, may_8, pay_status::approved}};
const payment_canceled was_refunded{{11, 1, 10, 20, 1000, may_5, may_8, pay_status::canceled}};

const stay_reserved was_reserved{1, 11, may_5, may_8, {20210225}};
const notified was_notified{{11, "guest 10", "Hello Your booking is made", default_time}};

reserve_stay stay_of(std::int64_t booking, calendar_date from, calendar_date to) { return {1, booking, from, to}; }

place_booking by_a_guest() { return compose<place_booking>(three_nights, sender{"[guest]"}); }

books guest_asks() { return books{}.with_settings(defaults_of(hotel::hotel())); }
/// The room was never registered, and overlaps are not checked.
books at_the_desk() { return guest_asks().where("rejectOverlaps", false).with(room_registered{}); }

}  // namespace

TEST_CASE("hotel room: given nothing, when registered, then it is Registered as the host says") {
  const auto e = only<room_registered>(rooms{}.when(register_room{1500, 20, "Sea view"}));
  CHECK(same(e, was_registered));
  CHECK(same_facts(rooms::of(e).state, was_registered));
}

TEST_CASE("hotel room: given a room, registered or removed, when registered again, then it is rejected") {
  rooms::of(was_registered).when(register_room{1500, 20, "Sea view"}).then_rejected(rejection_kind::conflict);
  rooms::of(was_registered, was_removed).when(register_room{1500, 20, "Sea view"}).then_rejected(rejection_kind::conflict);
}

TEST_CASE("hotel room: given a room, when removed, then it is Removed and still readable, twice changes nothing") {
  const auto e = only<room_removed>(rooms::of(was_registered).when(remove_room{}));
  CHECK(same(e, was_removed));
  const auto after = rooms::of(was_registered, e);
  CHECK(after.exists());
  CHECK(same_facts(after.state, was_removed));
  after.when(remove_room{}).then_nothing();
}

TEST_CASE("hotel room: given nothing, when removed, then there is no such room") {
  rooms{}.when(remove_room{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE("hotel room: given a room, when checked, then it returns the room and changes nothing") {
  for (const bool required : {false, true})
    CHECK(same(only_answer<room_registered>(rooms::of(was_registered).where("requireRoom", required).when(check_room{})), was_registered));
}

TEST_CASE("hotel room: given a removed room, when checked, then the booking's roomId is rejected") {
  for (const bool required : {false, true})
    rooms::of(was_registered, was_removed)
        .where("requireRoom", required)
        .when(check_room{})
        .then_rejected(rejection_kind::invalid, "roomId");
}

TEST_CASE("hotel room: given an unregistered room, when checked, then it has no host, and is rejected if a room is required") {
  CHECK_FALSE(only_answer<room_registered>(rooms{}.where("requireRoom", false).when(check_room{})).host_id.has_value());
  rooms{}.where("requireRoom", true).when(check_room{}).then_rejected(rejection_kind::invalid, "roomId");
}

TEST_CASE("hotel book: given overlaps are not rejected, when placed, then it asks for the payment") {
  const auto r = at_the_desk().when(three_nights);
  const auto a = only_ask(r);
  CHECK(same(as<approve_payment>(a.command), to_pay));
  CHECK_FALSE(a.to.has_value());
  CHECK(r->if_rejected.empty());
}

TEST_CASE("hotel book: given it is paid, when placed, then it is Booked under its own id") {
  const auto e = only<booked>(at_the_desk().with(was_paid).when(three_nights));
  CHECK(same(e, was_booked));
  CHECK(same_facts(at_the_desk().followed_by(e).state, was_booked));
}

TEST_CASE("hotel book: given a bookId, when placed, then payment and booking carry it") {
  auto c = three_nights;
  c.book_id = 4711;
  CHECK(as<approve_payment>(only_ask(at_the_desk().when(c)).command).book_id == 4711);
  CHECK(only<booked>(at_the_desk().with(was_paid).when(c)).book_id == 4711);
}

TEST_CASE("hotel book: given neither guest nor host, when placed, then none is made up") {
  auto c = three_nights;
  c.guest_id = c.host_id = std::nullopt;
  const auto pay = as<approve_payment>(only_ask(at_the_desk().when(c)).command);
  CHECK_FALSE(pay.guest_id.has_value());
  CHECK_FALSE(pay.host_id.has_value());
  const auto e = only<booked>(at_the_desk().with(was_paid).when(c));
  CHECK_FALSE(e.guest_id.has_value());
  CHECK_FALSE(e.host_id.has_value());
}

TEST_CASE("hotel book: given a room with a host, when placed, then payment and booking have that host") {
  auto c = three_nights;
  c.host_id = std::nullopt;
  const auto past = guest_asks().where("rejectOverlaps", false).with(was_registered);
  CHECK(as<approve_payment>(only_ask(past.when(c)).command).host_id == 20);
  CHECK(only<booked>(past.with(was_paid).when(c)).host_id == 20);
  c.host_id = 21;
  CHECK(only<booked>(past.with(was_paid).when(c)).host_id == 20);
  CHECK(only<booked>(at_the_desk().with(was_paid).when(c)).host_id == 21);  // the room has none
}

TEST_CASE("hotel book: given a guest's token, when placed, then price and host come from the room") {
  auto c = by_a_guest();
  c.price = 1;
  c.host_id = 99;
  c.start_date = {20210227};
  c.end_date = {20210302};
  const auto desk = guest_asks().where("rejectOverlaps", false);
  const auto pay = as<approve_payment>(only_ask(desk.with(was_registered).when(c)).command);
  const auto e = only<booked>(desk.with(was_registered).with(was_paid).when(c));
  CHECK((pay.price == 4500 && pay.host_id == 20));
  CHECK((e.price == 4500 && e.host_id == 20));
  CHECK_FALSE(only<booked>(at_the_desk().with(was_paid).when(c)).host_id.has_value());
  desk.with(room_registered{{price_max}}).when(c).then_rejected(rejection_kind::invalid, "endDate");
}

TEST_CASE("hotel book: given a guest's token, then the room must be registered, the stay must be to come, and bookId is rejected") {
  const auto check = as<check_room>(only_ask(guest_asks().when(by_a_guest())).command);
  rooms{}.where("requireRoom", false).when(check).then_rejected(rejection_kind::invalid, "roomId");
  auto c = by_a_guest();
  c.start_date = {20210225};
  CHECK(guest_asks().when(c).ok());
  c.start_date = {20210224};
  guest_asks().when(c).then_rejected(rejection_kind::invalid, "startDate");
  c = by_a_guest();
  c.book_id = 4711;
  guest_asks().when(c).then_rejected(rejection_kind::invalid, "bookId");
}

TEST_CASE("hotel book: given a stay that has begun, then its host or a manager cancels it, and not its guest") {
  constexpr timestamp may_5_begins{1620172800000};
  const cancel_booking by_guest{"[guest]"}, by_both{"[guest][host]"};
  const auto past = at_the_desk().followed_by(was_booked);
  CHECK(past.at({may_5_begins.ms - 1}).when(by_guest).ok());
  past.at(may_5_begins).when(by_guest).then_rejected(rejection_kind::conflict);
  CHECK(past.at(may_5_begins).when(by_both).ok());
  CHECK(past.at(may_5_begins).when(cancel_booking{}).ok());
  past.followed_by(was_canceled).at(may_5_begins).when(by_guest).then_nothing();
}

TEST_CASE("hotel book: given a stay, when the guest leaves early, then only its end changes") {
  const auto past = at_the_desk().followed_by(was_booked);
  CHECK(same(only<book_shortened>(past.when(shorten_booking{may_6, ""})), compose<book_shortened>(was_booked, end_date{may_6})));
  past.when(shorten_booking{may_8, ""}).then_nothing();
  for (const auto end : {may_5, may_9}) past.when(shorten_booking{end, ""}).then_rejected(rejection_kind::invalid, "endDate");
  past.followed_by(was_canceled).when(shorten_booking{may_6, ""}).then_rejected(rejection_kind::conflict);
  at_the_desk().when(shorten_booking{may_6, ""}).then_rejected(rejection_kind::not_found);

  constexpr timestamp may_7_begins{1620345600000};
  CHECK(past.at({may_7_begins.ms - 1}).when(shorten_booking{may_6, "[guest]"}).ok());
  past.at(may_7_begins).when(shorten_booking{may_6, "[guest]"}).then_rejected(rejection_kind::invalid, "endDate");
  CHECK(past.at(may_7_begins).when(shorten_booking{may_6, ""}).ok());
}

TEST_CASE("hotel calendar: given a shortened stay, then its last nights are free, and a late message does not take them again") {
  const auto past = calendars::of(was_reserved);
  const auto after = past.followed_by(only<stay_shortened>(past.when(shorten_stay{1, 11, may_6})));
  CHECK(after.when(stay_of(12, may_6, may_9)).ok());
  after.when(stay_of(12, may_5, may_9)).then_rejected(rejection_kind::conflict);
  after.when(shorten_stay{1, 11, may_8}).then_nothing();
  past.when(shorten_stay{1, 12, may_6}).then_nothing();
}

TEST_CASE("hotel book: when the departure is not after the arrival, then endDate is rejected before anybody is asked") {
  for (const auto end : {may_5, may_4, calendar_date{}}) {
    auto c = three_nights;
    c.end_date = end;
    INFO(end.yyyymmdd);
    guest_asks().when(c).then_rejected(rejection_kind::invalid, "endDate");
  }
  auto one_night = three_nights;
  one_night.end_date = may_6;
  CHECK(at_the_desk().when(one_night).ok());
}

TEST_CASE("hotel book: given a booking, Booked or BookCanceled, when placed again, then it is rejected") {
  at_the_desk().followed_by(was_booked).with(was_paid).when(three_nights).then_rejected(rejection_kind::conflict);
  at_the_desk().followed_by(was_booked).followed_by(was_canceled).when(three_nights).then_rejected(rejection_kind::conflict);
}

TEST_CASE("hotel book: when placed, then the room, its calendar and the payment are asked in this order") {
  auto past = guest_asks();
  const auto room = only_ask(past.when(three_nights));
  CHECK(room.command.as<check_room>() != nullptr);
  CHECK(room.to == 1);
  past = past.with(was_registered);
  const auto days = only_ask(past.when(three_nights));
  CHECK(same(as<reserve_stay>(days.command), stay_of(11, may_5, may_8)));
  CHECK_FALSE(days.to.has_value());  // found by the room
  past = past.with(was_reserved);
  CHECK(same(as<approve_payment>(only_ask(past.when(three_nights)).command), to_pay));
  CHECK(same(only<booked>(past.with(was_paid).when(three_nights)), was_booked_by_calendar));
}

TEST_CASE("hotel book: given the stay is over, when placed, then its days are sold again and again") {
  constexpr std::int64_t may_8_ms = 1620432000000, day_ms = 86400000;
  const auto past = guest_asks().with(was_registered);
  CHECK(only_ask(past.at({may_8_ms + day_ms - 1}).when(three_nights)).command.as<reserve_stay>() != nullptr);
  CHECK(only_ask(past.at({may_8_ms + day_ms}).when(three_nights)).command.as<approve_payment>() != nullptr);
  // Midnight passes while the booking waits for its payment.
  CHECK_FALSE(only<booked>(past.with(was_paid).when(three_nights)).in_calendar);
  CHECK(only<booked>(past.with(was_reserved).with(was_paid).at({may_8_ms + day_ms}).when(three_nights)).in_calendar);
}

TEST_CASE("hotel book: given the calendar is asked, when the caller calls the booking otherwise, then the calendar has its id") {
  auto c = three_nights;
  c.book_id = 4711;
  const auto a = only_ask(at_the_desk().where("rejectOverlaps", true).when(c));
  CHECK(as<reserve_stay>(a.command).booking == 11);
}

TEST_CASE("hotel book: given a booking, when canceled, then it is BookCanceled and still readable, twice is nothing") {
  for (const auto& before : {was_booked, was_booked_by_calendar}) {
    const auto past = at_the_desk().followed_by(before);
    const auto e = only<book_canceled>(past.when(cancel_booking{}));
    CHECK(same(e, before.in_calendar ? was_canceled_by_calendar : was_canceled));
    const auto after = past.followed_by(e);
    CHECK(after.exists());
    CHECK(after.state.status == book_status::canceled);
    after.when(cancel_booking{}).then_nothing();
  }
}

TEST_CASE("hotel book: given nothing, when canceled, then there is no such booking") {
  at_the_desk().when(cancel_booking{}).then_rejected(rejection_kind::not_found);
}

TEST_CASE("hotel pay: given nothing, when approval is requested, then it is PayApproved") {
  const auto e = only<payment_approved>(payments{}.when(to_pay));
  CHECK(same(e, was_paid));
  CHECK(same_facts(payments::of(e).state, was_paid));
}

TEST_CASE("hotel pay: given PayApproved, when approved again, then nothing changes and the first approval is returned") {
  auto other = to_pay;
  other.price = 1;
  CHECK(same(only_answer<payment_approved>(payments::of(was_paid).when(other)), was_paid));
}

TEST_CASE("hotel pay: given PayCanceled, when approval is requested, then it is rejected") {
  payments::of(was_paid, was_refunded).when(to_pay).then_rejected(rejection_kind::conflict);
}

TEST_CASE("hotel pay: given PayApproved, when canceled, then it is PayCanceled and archived") {
  const auto past = payments::of(was_paid);
  const auto canceled = only<payment_canceled>(past.when(cancel_payment{}));
  CHECK(same(canceled, was_refunded));
  CHECK(archived(past.followed_by(canceled).state));
  CHECK(past.followed_by(canceled).state.status == pay_status::canceled);
}

TEST_CASE("hotel pay: given no payment or one already reversed, when canceled, then nothing changes") {
  for (const auto& past : {payments{}, payments::of(was_paid, was_refunded)}) past.when(cancel_payment{}).then_nothing();
}

TEST_CASE("hotel alarm: given nothing, when sent, then its text begins with the prefix that is set") {
  const send_alarm c{11, 4711, "guest 10", booking_step::booked};
  const auto by_default = only<notified>(alarms{}.with_settings(defaults_of(hotel::hotel())).when(c));
  CHECK(same(by_default, notified{{4711, "guest 10", "Hello Your booking is made", default_time, 11, booking_step::booked}}));
  CHECK(answered(alarms::of(by_default).state) == answered(by_default));
  const auto set = only<notified>(alarms{}.where("alarm.prefix", std::string("Dear guest,")).when(c));
  CHECK(set.text == "Dear guest, Your booking is made");
}

TEST_CASE("hotel alarm: given it was sent, when sent again, then nothing changes") {
  alarms::of(was_notified)
      .with_settings(defaults_of(hotel::hotel()))
      .when(send_alarm{11, 11, "guest 10", booking_step::booked})
      .then_nothing();
}

TEST_CASE("hotel alarm: all notifications to one receiver about one booking share a key") {
  const send_alarm c{11, 4711, "guest 10", booking_step::booked};
  auto other = c;
  CHECK(alarm_key(other) == alarm_key(c));
  other.booking = 12;  // of the same bookId
  CHECK(alarm_key(other) != alarm_key(c));
  other = c;
  other.to = "host 10";
  CHECK(alarm_key(other) != alarm_key(c));
  other = c;
  other.told_step = booking_step::canceled;
  CHECK(alarm_key(other) == alarm_key(c));
}

TEST_CASE("hotel alarm: given a step that comes early, then those before it are told first, and not again") {
  auto past = alarms::of(was_notified).with_settings(defaults_of(hotel::hotel()));
  const auto told = past.when(send_alarm{11, 11, "guest 10", booking_step::refunded});
  std::vector<std::string> sentences;
  for (const auto& e : told->events) {
    sentences.push_back(as<notified>(e).text);
    past.apply(as<notified>(e));
  }
  CHECK(sentences ==
        std::vector<std::string>{"Hello Your payment is approved", "Hello Your booking is canceled", "Hello Your payment is canceled"});
  past.when(send_alarm{11, 11, "guest 10", booking_step::canceled}).then_nothing();
}

TEST_CASE("hotel calendar: given a free room, when a stay is reserved, then it is kept") {
  const auto e = only<stay_reserved>(calendars{}.when(stay_of(11, may_5, may_8)));
  CHECK(same(e, was_reserved));
  const auto after = calendars::of(e);
  CHECK(after.state.room_id == 1);
  CHECK(listed(after.state) == "20210505-20210508#11");
}

TEST_CASE("hotel calendar: given a stay, when another one only touches it, then it is reserved") {
  auto past = calendars::of(was_reserved);
  past.apply(only<stay_reserved>(past.when(stay_of(12, may_8, may_9))));  // arrives on the day of departure
  past.apply(only<stay_reserved>(past.when(stay_of(13, may_4, may_5))));  // departs on the day of arrival
  CHECK(listed(past.state) == "20210504-20210505#13 20210505-20210508#11 20210508-20210509#12");
}

TEST_CASE("hotel calendar: given a stay, when another one shares a night with it, then it is rejected with the room and the days") {
  const auto past = calendars::of(was_reserved);
  const std::vector<std::pair<calendar_date, calendar_date>> overlaps{
      {may_5, may_8},                                 // the same
      {may_4, may_6},                                 // its first night
      {{20210507}, may_9},                            // its last night
      {may_6, {20210507}},                            // inside
      {may_4, may_9},                                 // around
      {may_5, may_6},           {{20210507}, may_8},  // from its beginning, to its end
      {{20200101}, {20991231}},                       // years
  };
  for (const auto& [from, to] : overlaps) {
    INFO(from.yyyymmdd << "-" << to.yyyymmdd);
    const auto r = past.when(stay_of(12, from, to));
    r.then_rejected(rejection_kind::conflict);
    CHECK(r.why().detail.find("Room 1 ") != std::string::npos);
    CHECK(r.why().detail.find("20210505") != std::string::npos);
    CHECK(r.why().detail.find("20210508") != std::string::npos);
  }
}

TEST_CASE("hotel calendar: given several stays, when a gap between two is asked for, then it fits exactly and no more") {
  auto past = calendars::of(stay_reserved{1, 1, {20210501}, may_4}, stay_reserved{1, 2, may_6, may_9});
  past.when(stay_of(3, {20210503}, may_6)).then_rejected(rejection_kind::conflict);
  past.when(stay_of(3, may_4, {20210507})).then_rejected(rejection_kind::conflict);
  CHECK(only<stay_reserved>(past.when(stay_of(3, may_4, may_6))).booking == 3);
}

TEST_CASE("hotel calendar: a stay over the end of a year overlaps what is in the next") {
  const auto past = calendars::of(stay_reserved{1, 1, {20211230}, {20220102}});
  past.when(stay_of(2, {20220101}, {20220103})).then_rejected(rejection_kind::conflict);
  CHECK(past.when(stay_of(2, {20220102}, {20220103})).ok());
}

TEST_CASE("hotel calendar: given a stay, when its booking reserves again, then nothing changes and the stay is returned") {
  CHECK(same(only_answer<stay_reserved>(calendars::of(was_reserved).when(stay_of(11, may_5, may_8))), was_reserved));
}

TEST_CASE("hotel calendar: given a stay, when released, then its days are free again and the others stay") {
  auto past = calendars::of(was_reserved, stay_reserved{1, 12, may_8, may_9});
  const auto e = only<stay_released>(past.when(release_stay{1, 11}));
  CHECK(same(e, stay_released{1, 11}));
  past.apply(e);
  CHECK(listed(past.state) == "20210508-20210509#12");
  CHECK(only<stay_reserved>(past.when(stay_of(13, may_5, may_8))).booking == 13);
  past.apply(stay_released{1, 12});
  CHECK(past.state.stays.empty());
  CHECK(past.state.room_id == 1);
}

TEST_CASE("hotel calendar: given no such stay, when released, then nothing changes") {
  calendars{}.when(release_stay{1, 11}).then_nothing();
  calendars::of(was_reserved).when(release_stay{1, 1}).then_nothing();
  calendars::of(was_reserved, stay_released{1, 11}).when(release_stay{1, 11}).then_nothing();
}

TEST_CASE(
    "hotel calendar: given stays that are over, when another one is reserved, then they are forgotten, and their release still counts") {
  constexpr timestamp on_may_9{1620518400000};
  auto past = calendars::of(was_reserved, stay_reserved{1, 12, may_8, may_9, {20210225}}).at(on_may_9);
  past.apply(only<stay_reserved>(past.when(stay_of(13, may_9, {20210510}))));
  CHECK(listed(past.state) == "20210508-20210509#12 20210509-20210510#13");
  CHECK(same(only<stay_released>(past.when(release_stay{1, 11, may_8})), stay_released{1, 11}));
  past.when(release_stay{1, 14, may_9}).then_nothing();
}

TEST_CASE("hotel calendar: given it is full, when a stay is reserved, then it is rejected, and after a release there is room") {
  calendars past;
  std::int64_t booking = 0;
  const auto day = [](std::int64_t n) { return calendar_date{static_cast<std::int32_t>(20300101 + n)}; };  // any ascending numbers will do
  for (;;) {
    const auto r = past.when(stay_of(booking + 1, day(booking), day(booking + 1)));
    if (!r.ok()) {
      r.then_rejected(rejection_kind::conflict);
      CHECK(r.why().detail.find("full") != std::string::npos);
      break;
    }
    past.apply(only<stay_reserved>(r));
    ++booking;
    REQUIRE(booking < 10000);
  }
  CHECK(past.state.stays.size() == stays_max);
  past.when(stay_of(1, day(0), day(1))).then_nothing();                                     // a duplicate changes nothing
  CHECK(past.at({4102444800000}).when(stay_of(booking + 1, {21000102}, {21000103})).ok());  // all others are over
  for (const std::int64_t n : {1, 2}) past.apply(only<stay_released>(past.when(release_stay{1, n})));
  CHECK(past.when(stay_of(booking + 1, day(0), day(1))).ok());
}

TEST_CASE("hotel calendar: each room has its own") {
  CHECK(calendar_key(1) == calendar_key(1));
  CHECK(calendar_key(1) != calendar_key(11));
  const auto system = hotel::hotel();
  const auto& key_of = system.context_named("calendar").key_of;
  REQUIRE(key_of);
  CHECK(key_of(value::of(stay_of(11, may_5, may_8))) == calendar_key(1));
  CHECK(key_of(value::of(release_stay{1, 11})) == calendar_key(1));
}

TEST_CASE("hotel: guest and host are notified of the booking and of the payment") {
  const auto system = hotel::hotel();
  const auto booking = policy_commands(system, was_booked);
  REQUIRE(booking.size() == 2);
  CHECK(same(as<send_alarm>(booking[0].command), send_alarm{11, 11, "guest 10", booking_step::booked}));
  CHECK(same(as<send_alarm>(booking[1].command), send_alarm{11, 11, "host 20", booking_step::booked}));
  const auto payment = policy_commands(system, was_paid);
  REQUIRE(payment.size() == 2);
  CHECK(same(as<send_alarm>(payment[0].command), send_alarm{11, 11, "guest 10", booking_step::paid}));
  CHECK(same(as<send_alarm>(payment[1].command), send_alarm{11, 11, "host 20", booking_step::paid}));
  for (const auto& t : booking) CHECK(t.key == alarm_key(as<send_alarm>(t.command)));
}

TEST_CASE("hotel: given neither guest nor host is known, then their roles are notified") {
  auto e = was_booked;
  e.guest_id = e.host_id = std::nullopt;
  const auto all = policy_commands(hotel::hotel(), e);
  REQUIRE(all.size() == 2);
  CHECK(as<send_alarm>(all[0].command).to == "guest");
  CHECK(as<send_alarm>(all[1].command).to == "host");
}

TEST_CASE("hotel: the notification has the caller's booking id, and its key has the booking's id") {
  auto e = was_booked;
  e.book_id = 4711;
  const auto all = policy_commands(hotel::hotel(), e, 12);
  REQUIRE(all.size() == 2);
  CHECK(as<send_alarm>(all[0].command).book_id == 4711);
  CHECK(as<send_alarm>(all[0].command).booking == 12);
}

TEST_CASE("hotel: a canceled booking cancels its payment, notifies the guest, and updates the calendar only if it has the stay") {
  const auto system = hotel::hotel();
  CHECK(policy_command_names(system, was_canceled) == std::vector<std::string>{"cancel_payment", "send_alarm"});
  const auto all = policy_commands(system, was_canceled_by_calendar);
  REQUIRE(all.size() == 3);
  CHECK(all[0].command.as<cancel_payment>() != nullptr);
  CHECK_FALSE(all[0].to.has_value());  // the booking's own id
  CHECK(same(as<release_stay>(all[1].command), release_stay{1, 11, may_8}));
  CHECK(all[1].key == calendar_key(1));
  CHECK(same(as<send_alarm>(all[2].command), send_alarm{11, 11, "guest 10", booking_step::canceled}));
}

TEST_CASE("hotel: the guest is notified of a canceled payment") {
  const auto system = hotel::hotel();
  const auto all = policy_commands(system, was_refunded);
  REQUIRE(all.size() == 1);
  CHECK(same(as<send_alarm>(all[0].command), send_alarm{11, 11, "guest 10", booking_step::refunded}));
}

TEST_CASE("hotel: rooms, stays and sent notifications cause no commands") {
  const auto system = hotel::hotel();
  CHECK(policy_commands(system, was_registered).empty());
  CHECK(policy_commands(system, was_removed).empty());
  CHECK(policy_commands(system, was_reserved).empty());
  CHECK(policy_commands(system, stay_released{1, 11}).empty());
  CHECK(policy_commands(system, was_notified).empty());
}

TEST_CASE("hotel: a notification is delivered to its receiver, and waits while alarm is stopped") {
  const auto system = hotel::hotel();
  REQUIRE(system.notifications.size() == 1);
  const auto& n = system.notifications.front();
  CHECK(n.event == &type_of<notified>());
  CHECK(n.context == system.context_named("alarm").index);
  const auto sent = n.make(&was_notified, {1, 1, default_time});
  REQUIRE(sent.has_value());
  CHECK(sent->to == "guest 10");
  CHECK(sent->text == "Hello Your booking is made");
}

TEST_CASE("hotel: by default any room can be booked, its nights are sold once, and the prefix is Hello") {
  const auto system = hotel::hotel();
  const auto defaults = defaults_of(system);
  REQUIRE(defaults.size() == 3);
  CHECK(defaults.at("requireRoom") == setting_value(false));
  CHECK(defaults.at("rejectOverlaps") == setting_value(true));
  CHECK(defaults.at("alarm.prefix") == setting_value(std::string("Hello")));
  for (const auto& s : system.settings) {
    CHECK(s.meaning.size() > 20);
    if (s.name == "alarm.prefix") CHECK((s.min == 1 && s.max == 100));
  }
}

TEST_CASE("hotel: only a payment is ever archived") {
  const auto system = hotel::hotel();
  for (const auto& c : system.contexts) CHECK(static_cast<bool>(c.archived) == (c.name == "pay"));
}

TEST_CASE("hotel mypage: a booking's row follows booking and payment, in either order of the transaction's events") {
  const mypage paid_and_booked{11, 1, 10, 20, 1000, may_5, may_8, book_status::booked, pay_status::approved};
  projection<mypage> page(hotel::hotel(), "mypage");
  page.apply(was_paid).apply(was_booked);
  CHECK(same(page.row(), paid_and_booked));
  projection<mypage> other(hotel::hotel(), "mypage");
  other.apply(was_booked).apply(was_paid);
  CHECK(same(other.row(), paid_and_booked));
  page.apply(was_canceled);
  CHECK(page.row().book == book_status::canceled);
  CHECK(page.row().pay == pay_status::approved);
  page.apply(was_refunded);
  CHECK(same(page.row(), mypage{11, 1, 10, 20, 1000, may_5, may_8, book_status::canceled, pay_status::canceled}));
  CHECK(page.size() == 1);
}

TEST_CASE("hotel mypage: a cancellation without a row creates no row") {
  projection<mypage> page(hotel::hotel(), "mypage");
  page.apply(was_canceled).apply(was_refunded);
  CHECK(page.size() == 0);
}

TEST_CASE("hotel: dates are accepted in three formats and returned in one") {
  const nlohmann::json body{{"roomId", 1}, {"price", 1000}};
  for (const auto& form : {nlohmann::json(20210505), nlohmann::json("20210505"), nlohmann::json("2021-05-05")}) {
    auto sent = body;
    sent["startDate"] = form;
    sent["endDate"] = "2021-05-08";
    const auto r = read_record(type_of<place_booking>(), sent);
    REQUIRE(r.ok());
    CHECK(as<place_booking>(*r).start_date == may_5);
    CHECK(as<place_booking>(*r).end_date == may_8);
    CHECK_FALSE(as<place_booking>(*r).book_id.has_value());
  }
  CHECK(
      answered(books::of(was_booked_by_calendar).state) ==
      R"("bookId":11,"roomId":1,"price":1000,"hostId":20,"guestId":10,"startDate":"2021-05-05","endDate":"2021-05-08","status":"Booked")");
}

TEST_CASE("hotel: a booking needs room, price and both days, a room its price") {
  const nlohmann::json whole{{"roomId", 1}, {"price", 1000}, {"startDate", 20210505}, {"endDate", 20210508}};
  REQUIRE(read_record(type_of<place_booking>(), whole).ok());
  for (const auto& [name, sent] : whole.items()) {
    auto less = whole;
    less.erase(name);
    CHECK(invalid(read_record(type_of<place_booking>(), less), name));
  }
  CHECK(read_record(type_of<register_room>(), nlohmann::json{{"price", 1500}}).ok());
  CHECK(invalid(read_record(type_of<register_room>(), nlohmann::json::object()), "price"));
}

}  // namespace crema::hotel::rules_test
