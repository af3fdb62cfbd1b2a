// A small system with each feature that cuts across contexts. A reservation expires unless its bill is paid. It takes its price from
// reference data, asks for a stamp on its guest's card, and has tickets as children. A scheduled closing voids the tickets by a fan-out.
#pragma once

#include <crema/system_builder.hpp>

namespace crema::theater {

inline constexpr std::chrono::minutes hold_time{10};

struct guest {
  std::string guest;
  static field_list fields() { return {field<&guest::guest>("guest").mandatory().length(1, 32).is_personal().with_example(R"("ann")")}; }
};
struct price {
  std::int64_t price = 0;
  static field_list fields() { return {field<&price::price>("price").at_least(0)}; }
};
struct reservation_id {
  std::int64_t reservation_id = 0;
  static field_list fields() { return {field<&reservation_id::reservation_id>("reservationId")}; }
};
enum class stage : std::uint8_t { open, paid, expired };
constexpr auto texts(stage) { return one_of("Open", "Paid", "Expired"); }

struct tariff : state<"tariff", price> {};
struct set_tariff : command<"set_tariff", price> {};
struct tariff_set : event<"TariffSet", price> {};
inline result<outcome> decide(const tariff&, const set_tariff& c, const given&) { return record_event<tariff_set>(c); }

struct card : state<"card", guest> {};
struct stamp : command<"stamp", guest> {};
struct stamped : event<"Stamped", guest> {};
inline result<outcome> decide(const card&, const stamp& c, const given&) { return record_event<stamped>(c); }

struct reservation : state<"reservation", guest, price, status<stage>> {};
struct reserve : command<"reserve", guest> {};
struct confirm : command<"confirm"> {};
struct expire : command<"expire"> {};
struct reserved : event<"Reserved", guest, price, status<stage>> {};
struct confirmed : event<"Confirmed", status<stage>> {};
struct expired : event<"Expired", status<stage>> {};
inline result<outcome> decide(const reservation&, const reserve& c, const given& g) {
  if (!g.reply<stamped>()) return ask<stamp>(c);
  price sum;
  for (const auto& t : g.all<tariff>()) sum.price += t.state.as<tariff>()->price;
  return record_event<reserved>(c, sum, status{stage::open}).then_after("expiry", hold_time, expire{});
}
inline result<outcome> decide(const reservation& s, const confirm&, const given&) {
  return s.status == stage::open ? record_event<confirmed>(status{stage::paid}).cancelling_timer("expiry") : nothing();
}
inline result<outcome> decide(const reservation& s, const expire&, const given&) {
  return s.status == stage::open ? record_event<expired>(status{stage::expired}) : nothing();
}

struct bill : state<"bill", price, status<stage>> {
  bool is_open() const { return status == stage::open; }
};
struct issue_bill : command<"issue_bill", price> {};
struct pay : command<"pay"> {};
struct billed : event<"Billed", price, status<stage>> {};
struct bill_paid : event<"BillPaid", status<stage>> {};
inline result<outcome> decide(const bill&, const issue_bill& c, const given&) { return record_event<billed>(c, status{stage::open}); }
inline result<outcome> decide(const bill&, const pay&, const given&) { return record_event<bill_paid>(status{stage::paid}); }

struct ticket : state<"ticket", reservation_id, status<stage>> {};
struct issue_ticket : command<"issue_ticket", reservation_id> {};
struct void_ticket : command<"void_ticket"> {};
struct ticket_issued : event<"TicketIssued", reservation_id, status<stage>> {};
struct ticket_voided : event<"TicketVoided", status<stage>> {};
inline result<outcome> decide(const ticket&, const issue_ticket& c, const given&) {
  return record_event<ticket_issued>(c, status{stage::open});
}
inline result<outcome> decide(const ticket&, const void_ticket&, const given&) {
  return record_event<ticket_voided>(status{stage::expired});
}

struct closing : state<"closing", status<stage>> {};
struct close_day : command<"close_day"> {};
struct day_closed : event<"DayClosed", status<stage>> {};
inline result<outcome> decide(const closing&, const close_day&, const given&) { return record_event<day_closed>(status{stage::expired}); }

inline system_declaration declare() {
  system_builder s("theater");
  s.context<tariff>("tariff", "tariff", "tariffs").handles<set_tariff>().records<tariff_set>().on_create<set_tariff>().is_reference_data();
  s.context<card>("card", "card", "cards").handles<stamp>().records<stamped>().keyed_by<stamp>([](const auto& c) { return c.guest; });
  auto reservations = s.context<reservation>("reservation", "reservation", "reservations").handles<reserve, confirm, expire>();
  reservations.records<reserved, confirmed, expired>().on_create<reserve>().asks<stamp>();
  s.context<bill>("bill", "bill", "bills").handles<issue_bill, pay>().records<billed, bill_paid>().on_action<pay>("pay", &bill::is_open);
  auto tickets =
      s.context<ticket>("ticket", "ticket", "tickets").handles<issue_ticket, void_ticket>().records<ticket_issued, ticket_voided>();
  tickets.child_of<issue_ticket>("reservation", &ticket::reservation_id).finder("findByStatus", &ticket::status);
  s.context<closing>("closing", "closing", "closings").handles<close_day>().records<day_closed>();

  s.whenever<reserved>().tell<issue_bill>();
  s.whenever<bill_paid>().tell<confirm>();
  s.whenever<confirmed>().tell<issue_ticket>(id_as<reservation_id>);
  s.schedule<close_day>("closing", "*/30 * * * *", [](const due_time&) { return std::optional(close_day{}); });
  s.whenever<day_closed>().tell_all<void_ticket>("findByStatus", "Open");
  return std::move(s).build();
}

}  // namespace crema::theater
