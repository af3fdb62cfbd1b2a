// The declaration: which contexts there are, what they accept over HTTP, and how they react to each other.
#include "system.hpp"

#include <crema/system_builder.hpp>

#include "order.hpp"
#include "sales.hpp"

namespace domain {

system_declaration declare() {
  system_builder s("tickets");

  s.context<order>("order", "order", "orders")
      .handles<place_order, pay_order, confirm_order, expire_order, cancel_order>()
      .records<order_placed, order_paid, order_expired, order_canceled>()
      .asks<take_seat, payments::open_checkout>()
      .on_create<place_order>()
      .on_action<pay_order>("pay")
      .on_action<cancel_order>("cancel")
      .finder("findByBuyer", &order::customer);

  s.context<seat>("seat", "seat", "seats")
      .handles<take_seat, release_seat>()
      .records<seat_taken, seat_released>()
      .keyed_by<take_seat, release_seat>([](const auto& c) { return std::to_string(c.show_id) + "/" + c.seat_name; });

  const auto its_seats = [](const auto& e, const event_meta& m) {
    std::vector<release_seat> all;
    for (const auto& name : e.seats) all.push_back(compose<release_seat>(e, seat_name{name}, order_id{m.id}));
    return all;
  };
  s.whenever<order_expired>().tell_each<release_seat>(its_seats);
  s.whenever<order_canceled>().tell_each<release_seat>(its_seats);

  const auto seat_count = [](const auto& e) { return e.seats.size(); };
  s.invariant("seats", "An order that is placed or paid has all of its seats.")
      .left("orders", adds<order_placed>(seat_count), subtracts<order_expired, order_canceled>(seat_count))
      .right("seats", matched_by(&order_id::order_id), adds<seat_taken>, subtracts<seat_released>);

  s.view<sales>("order", "sale", "sales").projects<order_paid>();

  payments::declare(s, "/orders/{id}");
  s.whenever<payments::checkout_paid>().tell<confirm_order>();
  s.whenever<payments::checkout_closed>().tell<expire_order>();
  s.whenever<order_expired>().tell<payments::cancel_checkout>();
  s.whenever<order_canceled>().tell<payments::cancel_checkout>();

  return std::move(s).build();
}

}  // namespace domain
