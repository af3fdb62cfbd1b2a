// The hotel workload. Each booking has its payment, guest and host are notified of each step once, and calendars hold the uncanceled stays.
#include "behaviors/hotel/hotel.hpp"

#include <map>

#include <crema/testing/expect.hpp>
#include "behaviors/hotel/alarm.hpp"
#include "behaviors/hotel/book.hpp"
#include "behaviors/hotel/calendar.hpp"
#include "behaviors/hotel/mypage.hpp"
#include "behaviors/hotel/pay.hpp"
#include "behaviors/hotel/room.hpp"
#include "testkit/sim/workload.hpp"

namespace crema::hotel {

using namespace sim;
using http::method;
using testing::rng;

namespace {

constexpr std::uint64_t rooms = 3;

std::vector<client_operation> opening() {
  std::vector<client_operation> all;
  for (std::uint64_t i = 0; i < rooms; ++i) all.push_back({method::post, "/rooms", {{"price", 1000 + i}, {"name", "sea view"}}});
  return all;
}

client_operation next(rng& random, const client_knowledge& known) {
  switch (random.below(12)) {
    case 0:
    case 1:
    case 2: return {method::remove, "/books/" + std::to_string(known.some("books", random))};
    case 3: return random.one_in(10) ? client_operation{method::remove, "/rooms/3"} : client_operation{method::get, "/rooms"};
    case 4:
    case 5: return {method::patch, "/books/" + std::to_string(known.some("books", random)), {{"endDate", 20210502 + random.below(24)}}};
    default: break;
  }
  const auto day = 1 + random.below(20);
  return {method::post,
          "/books",
          {{"roomId", 1 + random.below(rooms)},
           {"price", random.below(5000)},
           {"hostId", 10 + random.below(2)},
           {"guestId", 20 + random.below(2)},
           {"startDate", 20210500 + day},
           {"endDate", 20210501 + day + random.below(6)}}};
}

void check_booking(std::uint64_t id, const book& s, const final_state& end, violations& found) {
  const auto payed = end.facade.get({false, end.system.context_named("pay").index}, id);
  const auto shown = end.facade.get({true, 0}, id);
  const bool canceled = s.status == book_status::canceled;
  found.expect(payed.has_value() != canceled && shown, "booking ", id, " and its payment disagree, or it lacks its page");
  if (!shown) return;
  const auto* const p = payed ? payed->row.as<payment>() : nullptr;
  const auto& page = *shown->row.as<mypage>();
  found.expect(p == nullptr || (p->book_id == s.book_id && p->price == s.price), "booking ", id, " and its payment are of different stays");
  found.expect(s.in_calendar == std::get<bool>(end.settings.at("rejectOverlaps")), "booking ", id, " ignores the setting rejectOverlaps");
  const mypage expected{s.book_id,  s.room_id, s.guest_id,
                        s.host_id,  s.price,   s.start_date,
                        s.end_date, s.status,  canceled ? pay_status::canceled : pay_status::approved};
  found.expect(testing::same(page, expected), "mypage ", id, " does not show its booking");
}

// Guest and host were notified of each step of each booking once, and in order.
void check_alarms(const final_state& end, const std::map<std::uint64_t, book>& books, violations& found) {
  using enum booking_step;
  std::map<std::string, std::vector<booking_step>> due, told;  // by the alarm's key
  for (const auto& [id, s] : books) {
    const auto key = [signed_id = static_cast<std::int64_t>(id)](const std::string& role, std::optional<std::int64_t> who) {
      return alarm_key(send_alarm{signed_id, 0, who ? role + " " + std::to_string(*who) : role});
    };
    auto& to_guest = due[key("guest", s.guest_id)] = due[key("host", s.host_id)] = {booked, paid};
    if (s.status == book_status::canceled) to_guest.insert(to_guest.end(), {canceled, refunded});
  }
  std::size_t count = 0;
  for (const auto& r : end.journal)
    for (const auto& e : r.events)
      if (const auto* n = e.as<notified>()) {
        told[r.subject.key].push_back(n->told_step);
        ++count;
      }
  found.expect(told.size() == due.size(), told.size(), " were told of a booking, instead of ", due.size());
  for (const auto& [key, steps] : due) found.expect(told[key] == steps, "'", key, "' was not told each step once, in order");
  found.expect(end.view<sent_notification>("notification").size() == count, "there are ", count,
               " notifications, and another number is shown");
}

std::string stay_text(std::uint64_t id, const auto& s) {
  return std::to_string(s.start_date.yyyymmdd) + "-" + std::to_string(s.end_date.yyyymmdd) + "#" + std::to_string(id);
}

void check_calendars(const final_state& end, const std::map<std::uint64_t, book>& books, violations& found) {
  std::map<std::int64_t, std::map<std::int32_t, std::string>> stays;
  for (const auto& [id, s] : books)
    if (s.in_calendar && s.status == book_status::booked) stays[s.room_id][s.start_date.yyyymmdd] = stay_text(id, s);
  std::size_t standing = 0, kept = 0;
  for (const auto& [id, s] : books) standing += s.in_calendar && s.status == book_status::booked ? 1 : 0;
  for (const auto& [room, of] : stays) kept += of.size();
  found.expect(standing == kept, "two stays in one room begin on one day");
  for (const auto& [id, c] : end.rows<calendar>("calendar")) {
    std::string text, says;
    for (const auto& [from, one] : stays[c.room_id]) text += one + " ";
    for (const auto& one : c.stays) says += stay_text(static_cast<std::uint64_t>(one.booking), one) + " ";
    found.expect(says == text, "the calendar of room ", c.room_id, " says '", says, "', the bookings '", text, "'");
    stays.erase(c.room_id);
  }
  found.expect(stays.empty(), "a room with stays has no calendar");
}

// Checks every moment of the run.
void check_no_overlaps(const final_state& end, violations& found) {
  std::map<std::uint64_t, const book_facts*> active;
  for (const auto& r : end.journal)
    for (const auto& e : r.events) {
      if (e.as<book_canceled>() != nullptr) active.erase(r.subject.id);
      if (const auto* shorter = e.as<book_shortened>(); shorter != nullptr && shorter->in_calendar) active[r.subject.id] = shorter;
      const auto* added = e.as<booked>();
      if (added == nullptr || !added->in_calendar) continue;
      for (const auto& [id, other] : active)
        found.expect(added->room_id != other->room_id || added->end_date <= other->start_date || other->end_date <= added->start_date,
                     "bookings ", id, " and ", r.subject.id, " overlap");
      active[r.subject.id] = added;
    }
}

void check(const final_state& end, violations& found) {
  const auto books = end.rows<book>("book");
  for (const auto& [id, s] : books) check_booking(id, s, end, found);
  found.expect(end.view<mypage>("mypage").size() == books.size(), "there are ", books.size(), " bookings, and another number is shown");
  check_alarms(end, books, found);
  check_calendars(end, books, found);
  check_no_overlaps(end, found);
  std::size_t canceled = 0;
  for (const auto& [id, s] : books) canceled += s.status == book_status::canceled ? 1 : 0;
  found.expect(end.rows<payment>("pay").size() + canceled == books.size(), "there are payments of no booking");
  found.expect(end.recorded<book_canceled>().size() == canceled, "a booking was canceled twice");
  for (const auto* a : end.granted(method::remove, "books")) {
    const auto gone = books.find(id_at_end(a->path));
    found.expect(gone != books.end() && gone->second.status == book_status::canceled, "request ", a->number,
                 " canceled a booking that stands or is lost");
  }
}

void configure_system(system_settings& settings, rng& random) {
  settings["rejectOverlaps"] = random.one_in(2);
  settings["requireRoom"] = random.one_in(3);
}

}  // namespace

workload simulated_workload() { return {"hotel", &hotel, configure_system, opening(), next, check}; }

}  // namespace crema::hotel
